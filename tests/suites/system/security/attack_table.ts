/** Lists known attacks, their defenses, and the tests that try them. */

/** One attack and the evidence that it fails. */
export interface Attack {
  readonly attack: string;
  readonly defense: string;
  readonly tests: readonly [AttackTest, ...AttackTest[]];
}

/** A test file, and part of the name of a test in it. */
type AttackTest = readonly [file: string, name: string];

/** The suite runs all these tests. `deno task test --full tests/suites/system/security` runs just them. */
export const ATTACKS: readonly Attack[] = [
  {
    attack: "Intercept a link",
    defense: "Both ends compare certificates",
    tests: [
      ["tests/net/link/webrtc_slow_test.ts", "a man in the middle"],
    ],
  },
  {
    attack: "Intercept a link that has no certificate check",
    defense: "Every frame is encrypted with the handshake's keys",
    tests: [
      ["tests/net/link/peer_link_test.ts", "an intermediary can neither read nor alter messages"],
    ],
  },
  {
    attack: "Connect with a token but no secret",
    defense: "The handshake needs the room secret",
    tests: [
      ["tests/net/link/peer_link_test.ts", "a peer without the room's secret is refused"],
    ],
  },
  {
    attack: "Reflect, replay or alter a handshake",
    defense: "It is bound to the connection and the sender",
    tests: [
      ["tests/net/link/hello_test.ts", "refuses a reflected hello"],
      ["tests/net/link/noise_test.ts", "with any byte changed is refused"],
    ],
  },
  {
    attack: "Impersonate a peer",
    defense: "Peer ids are bound to keys",
    tests: [
      ["tests/net/link/hello_test.ts", "refuses a hello with another peer's ID"],
    ],
  },
  {
    attack: "Send messages before the handshake",
    defense: "Nothing else is parsed until it completes",
    tests: [
      [
        "tests/net/link/peer_link_test.ts",
        "no other message is parsed until the handshake succeeds",
      ],
    ],
  },
  {
    attack: "Reconnect after removal",
    defense: "Every peer holds the signed removal",
    tests: [
      ["tests/remote/room/room_owner_test.ts", "a removed member loses every link"],
      ["tests/remote/room/room_owner_test.ts", "removing a machine also closes its invite"],
    ],
  },
  {
    attack: "Keep jobs after removal, or return after a server restart",
    defense: "Jobs are cancelled and removals are stored",
    tests: [
      [
        "tests/suites/system/kicked_member_slow_test.ts",
        "a kicked member loses their jobs and links, and cannot rejoin",
      ],
    ],
  },
  {
    attack: "Suppress a removal at the server",
    defense: "The owner tells a worker directly",
    tests: [
      [
        "tests/suites/system/kicked_member_slow_test.ts",
        "workers learn of a removal that the server withholds",
      ],
    ],
  },
  {
    attack: "Name a machine after another person",
    defense: "Jobs use the name on the invite",
    tests: [
      ["tests/protocol/name/peer_name_test.ts", "which no machine can impersonate"],
    ],
  },
  {
    attack: "Use a leaked invite",
    defense: "Rotation revokes it",
    tests: [
      ["tests/remote/room/room_owner_test.ts", "a rotation keeps all existing members"],
    ],
  },
  {
    attack: "Query the server with a revoked invite",
    defense: "Remaining machines must prove their own keys",
    tests: [
      ["tests/remote/room/room_owner_test.ts", "removing a machine also closes its invite"],
      ["tests/remote/room/room_owner_test.ts", "a rotation keeps all existing members"],
    ],
  },
  {
    attack: "Delay a link's opening until after removal",
    defense: "Membership is rechecked, and unopened links time out",
    tests: [
      ["tests/net/link/path_turn_test.ts", "between its hello and the opening of the link"],
      ["tests/net/link/path_turn_test.ts", "chooses no path is disconnected"],
    ],
  },
  {
    attack: "Delay a sign-in until after removal",
    defense: "The server rechecks the room afterwards",
    tests: [
      ["tests/signaling/guard/admission_test.ts", "removed while their sign-in is verified"],
    ],
  },
  {
    attack: "Replay the creation of an invite",
    defense: "The invite keeps its use count",
    tests: [
      ["tests/signaling/guard/member_list_test.ts", "registering an invite again"],
    ],
  },
  {
    attack: "Invite or remove people as a member",
    defense: "Only the owner's key can sign that",
    tests: [
      ["tests/remote/room/room_owner_test.ts", "a member cannot act as the room's owner"],
    ],
  },
  {
    attack: "Send conflicting changes to different workers",
    defense: "The pair is proof that expels the author",
    tests: [
      ["tests/mesh/replica/equivocation_test.ts", "the other workers converge and exclude it"],
    ],
  },
  {
    attack: "Flood a worker with messages",
    defense: "Senders over budget are banned for ten minutes",
    tests: [
      ["tests/net/room/link_reader_test.ts", "is blocked, and other machines are not"],
    ],
  },
  {
    attack: "Flood a worker with unknown messages",
    defense: "They count toward the budget",
    tests: [
      ["tests/net/room/link_reader_test.ts", "unknown messages count toward the budget"],
    ],
  },
  {
    attack: "Flood a worker with tiny file pieces",
    defense: "They count toward the budget",
    tests: [
      ["tests/net/room/link_reader_test.ts", "a flood of one-byte pieces"],
    ],
  },
  {
    attack: "Flood a worker with forged removals",
    defense: "Checking stops at the first forgery",
    tests: [
      ["tests/net/room/room_membership_test.ts", "reading stops at a forgery"],
    ],
  },
  {
    attack: "Send datagrams to an open link's port",
    defense: "Only the peer's data is read",
    tests: [
      ["tests/net/link/datagram_filter_slow_test.ts", "datagrams from third parties"],
      ["tests/net/link/datagram_filter_slow_test.ts", "only application data is decrypted"],
      ["tests/net/link/datagram_filter_slow_test.ts", "a STUN request without the password"],
    ],
  },
  {
    attack: "Send an endless message",
    defense: "Messages have a size limit",
    tests: [
      ["tests/net/link/datagram_filter_slow_test.ts", "an endless message"],
    ],
  },
  {
    attack: "Send a message in one-byte fragments",
    defense: "Fragments share one buffer",
    tests: [
      ["tests/net/link/framing_test.ts", "fragments of one byte"],
    ],
  },
  {
    attack: "Switch or propose paths endlessly",
    defense: "Each path is used once, and a link has at most eight",
    tests: [
      ["tests/net/link/path_turn_test.ts", "a repeated path message"],
      ["tests/net/link/path_turn_test.ts", "limits its number of concurrent paths"],
    ],
  },
  {
    attack: "Make peers connect to arbitrary ports",
    defense: "A link gets one port and eight addresses",
    tests: [
      ["tests/net/link/peer_link_test.ts", "only to the first"],
      ["tests/net/paths/direct_port_test.ts", "opens no path and crashes no peer"],
    ],
  },
  {
    attack: "Connect to a worker's port as a stranger",
    defense: "It needs a ticket and the handshake",
    tests: [
      ["tests/net/paths/direct_port_test.ts", "a ticket works only once"],
    ],
  },
  {
    attack: "Fill a worker's port with idle connections",
    defense: "Pending connections are limited",
    tests: [
      ["tests/net/paths/direct_port_test.ts", "use few file descriptors"],
      ["tests/net/paths/direct_port_test.ts", "block no other peer"],
    ],
  },
  {
    attack: "Give a link's ticket to someone else",
    defense: "Every path authenticates the same peer",
    tests: [
      ["tests/net/link/path_turn_test.ts", "in place of the other end"],
    ],
  },
  {
    attack: "Use the relay without a room",
    defense: "Only members get tickets",
    tests: [
      ["tests/signaling/relay/link_relay_test.ts", "a ticket works only once"],
    ],
  },
  {
    attack: "Overload a worker's relay",
    defense: "Links and bytes are limited, and relays cannot be chained",
    tests: [
      ["tests/net/paths/worker_relay_test.ts", "a limit for each worker"],
      ["tests/net/paths/worker_relay_test.ts", "is cut off"],
    ],
  },
  {
    attack: "Read a link while relaying it",
    defense: "Frames are encrypted end to end",
    tests: [
      ["tests/net/paths/worker_relay_test.ts", "the relaying worker cannot read"],
    ],
  },
  {
    attack: "Flood the bus between servers",
    defense: "The heaviest room is stopped first",
    tests: [
      ["tests/signaling/cluster/congestion_test.ts", "spares other rooms"],
    ],
  },
  {
    attack: "Open relayed links and never read",
    defense: "Waiting bytes are limited per server",
    tests: [
      ["tests/signaling/relay/link_relay_test.ts", "loses its fullest link"],
    ],
  },
  {
    attack: "Flood the relay with frames, pings or links",
    defense: "Frames and links are limited, and pings disconnect",
    tests: [
      ["tests/signaling/relay/link_relay_test.ts", "empty frames are throttled"],
      ["tests/signaling/relay/relay_socket_test.ts", "an endpoint that pings"],
      ["tests/signaling/relay/link_relay_test.ts", "the links of one address are limited"],
    ],
  },
  {
    attack: "Use STUN for amplification",
    defense: "Answers are small and limited to 50 per second per address",
    tests: [
      ["tests/signaling/stun/stun_test.ts", "rate-limits each address"],
    ],
  },
  {
    attack: "Flood the server",
    defense: "Sockets, addresses and rooms have limits",
    tests: [
      ["tests/suites/system/signaling/siege_slow_test.ts", "siege"],
    ],
  },
  {
    attack: "Send malformed input",
    defense: "Every decoder has a schema and limits",
    tests: [
      ["tests/suites/system/security/decoders_slow_test.ts", "hostile input"],
      ["tests/suites/system/signaling/fuzz_slow_test.ts", "hostile frames and requests"],
      ["tests/net/link/framing_test.ts", "random input yields a value or a FrameError"],
    ],
  },
  {
    attack: "Stall workers with small changes that decode to many operations",
    defense:
      "Operations are counted first: 4,096 per change, and merging stops at 16,384 per message",
    tests: [["tests/mesh/replica/state_limits_test.ts", "is refused without being decoded"], [
      "tests/mesh/replica/state_limits_test.ts",
      "merged a few per message",
    ]],
  },
  {
    attack: "Fill the workers' memory by never compacting, or by inventing authors",
    defense:
      "1,024 changes, 32,768 operations and 2 MiB per author, and 144 authors outside the room",
    tests: [["tests/mesh/replica/state_limits_test.ts", "an author that never compacts"], [
      "tests/mesh/replica/state_limits_test.ts",
      "count as one history",
    ], ["tests/mesh/compaction_test.ts", "invented authors beyond the limit"]],
  },
  {
    attack: "Make Automerge panic, or merge differently on each worker",
    defense: "A change must agree with its ancestors, and a document is rebuilt after a panic",
    tests: [
      ["tests/mesh/replica/convergence_test.ts", "forged changes are refused in every order"],
      ["tests/mesh/replica/automerge_failure_test.ts", "loses nothing and continues"],
    ],
  },
  {
    attack: "Stall a server or worker with a message full of faults",
    defense: "At most 64 items are checked after the first fault",
    tests: [
      [
        "tests/protocol/decoding/bounded_parse_test.ts",
        "checking stops soon after a fault of any kind",
      ],
      ["tests/protocol/decoding/bounded_parse_test.ts", "every list and record of the protocol"],
    ],
  },
  {
    attack: "Stall a worker with a huge file name, or a deeply nested job",
    defense: "Names over 512 characters are not normalized, and a job may have 32 levels",
    tests: [
      ["tests/protocol/decoding/bounded_parse_test.ts", "file names over the length limit"],
      ["tests/protocol/decoding/bounded_parse_test.ts", "may be nested 32 levels deep"],
    ],
  },
  {
    attack: "Stall a worker with expensive requests",
    defense: "Disk reads are bounded and interleaved",
    tests: [
      ["tests/worker/jobs/job_preparation_slow_test.ts", "does not delay other clients"],
      ["tests/worker/jobs/event_replays_test.ts", "do not delay other clients"],
      ["tests/worker/trainer/log_follower_test.ts", "an oversized log"],
    ],
  },
  {
    attack: "Access another person's job",
    defense: "Jobs belong to the submitter's machine and personal invite, within one room",
    tests: [
      ["tests/protocol/member/job_access_test.ts", "job access:"],
      ["tests/worker/jobs/job_access_test.ts", "stay private"],
      ["tests/worker/jobs/job_access_test.ts", "may only follow and cancel"],
      ["tests/worker/core/jobs/worker_jobs_test.ts", "can neither inspect nor end a job"],
      ["tests/worker/core/jobs/worker_jobs_test.ts", "does not affect that job"],
    ],
  },
  {
    attack: "Read or change another person's task, or have its results deleted as downloaded",
    defense: "Keepers check access, and who submitted a downloaded run",
    tests: [["tests/keeper/task_access_slow_test.ts", "task access:"]],
  },
  {
    attack: "Reuse a keeper's proof",
    defense: "A proof is bound to the keeper's machine",
    tests: [["tests/worker/jobs/job_access_test.ts", "a keeper has full access"]],
  },
  {
    attack: "Start a worker with a user invite",
    defense: "The role is signed, and both the server and every peer check it",
    tests: [
      ["tests/net/link/peer_link_test.ts", "cannot drop its role"],
      ["tests/signaling/guard/member_list_test.ts", "never a worker"],
    ],
  },
  {
    attack: "Write usage into the ledger as a client",
    defense: "Runs and holds are taken only from workers",
    tests: [["tests/mesh/ledger/accounting_test.ts", "not from a client"]],
  },
  {
    attack: "Reach the server through a visitor's browser",
    defense: "Other origins are refused",
    tests: [
      ["tests/signaling/guard/cross_site_test.ts", "cross-site check: refuses"],
      ["tests/signaling/server_test.ts", "another site's page opens no socket"],
    ],
  },
  {
    attack: "Reach the server from a real browser, with DNS rebinding",
    defense: "Other origins and unknown host names are refused",
    tests: [
      ["tests/suites/system/foreign_page_slow_test.ts", "a cross-origin page gets no data"],
      ["tests/suites/system/foreign_page_slow_test.ts", "DNS rebinding reveals only"],
    ],
  },
  {
    attack: "Lock a lab out by guessing tokens",
    defense: "Correct tokens are never throttled",
    tests: [
      ["tests/signaling/app_test.ts", "token guessing and excessive room creation are throttled"],
    ],
  },
  {
    attack: "Confirm a guess of a small cached file",
    defense: "Only files of 1 MB or more are reported",
    tests: [
      ["tests/worker/jobs/available_bytes_test.ts", "not small files"],
    ],
  },
  {
    attack: "Fetch a file by its digest alone",
    defense: "A grant needs the file's content",
    tests: [
      ["tests/worker/failover/copy_source_test.ts", "a digest alone grants nothing"],
    ],
  },
  {
    attack: "Copy another person's inputs or checkpoints",
    defense: "Only the owner and the backup worker may",
    tests: [
      ["tests/worker/failover/copy_source_test.ts", "only its owner and its keeper may copy a run"],
    ],
  },
  {
    attack: "Become the backup for other people's jobs",
    defense: "Backups are chosen by invite",
    tests: [
      ["tests/keeper/core/keeper_choice_test.ts", "a worker with another invite"],
      ["tests/keeper/core/keeper_choice_test.ts", "a worker without proof"],
    ],
  },
  {
    attack: "Take the id of a job's next run",
    defense: "The id is derived from the mandate",
    tests: [
      ["tests/protocol/job/mandate_test.ts", "cannot be guessed"],
    ],
  },
  {
    attack: "Fill a backup worker's disk",
    defense: "One quota counts all written bytes",
    tests: [
      ["tests/keeper/copy_quota_test.ts", "beyond the quota"],
      ["tests/keeper/copy_quota_test.ts", "only if the mount really has it"],
    ],
  },
  {
    attack: "End a job by claiming a newer run",
    defense: "Claims carry a MAC keyed by the mandate",
    tests: [
      ["tests/protocol/job/mandate_test.ts", "a claim cannot be forged"],
    ],
  },
  {
    attack: "Start a different job in its owner's name",
    defense: "The mandate covers the specification and inputs",
    tests: [
      ["tests/protocol/job/mandate_test.ts", "a mandate covers no other job"],
    ],
  },
  {
    attack: "Leave a symlink as a checkpoint",
    defense: "Checkpoints are moved out of reach, then checked",
    tests: [
      ["tests/worker/failover/copy_source_test.ts", "a symlink in place of a checkpoint"],
    ],
  },
  {
    attack: "Send a checkpoint that runs code",
    defense: "Only weights are loaded, published or saved",
    tests: [
      ["tests/suites/system/own_jobs_slow_test.ts", "a checkpoint that names a module"],
      ["tests/keeper/publication_slow_test.ts", "a model that could run code"],
    ],
  },
  {
    attack: "Run code in a job, to read the worker's files",
    defense: "Jobs run in a sandbox, or by the owner's choice",
    tests: [
      ["tests/suites/system/own_jobs_slow_test.ts", "only by the owner's choice"],
      ["tests/worker/trainer/sandbox_slow_test.ts", "the sandbox stops a trainer that"],
      ["tests/suites/system/sandbox_slow_test.ts", "and none of its worker's files"],
    ],
  },
  {
    attack: "Escape through kernel settings or inherited files",
    defense: "Settings are read-only and descriptors are closed",
    tests: [
      ["tests/worker/trainer/sandbox_slow_test.ts", "cannot change kernel settings"],
      ["tests/os/close_on_exec_test.ts", "inherits none of its worker's file descriptors"],
    ],
  },
  {
    attack: "Stall a worker with pipes or huge output",
    defense: "They are not read, and cancelling stops reads",
    tests: [
      ["tests/worker/trainer/log_follower_test.ts", "a pipe in place of a log"],
      ["tests/files/transfer/file_digest_test.ts", "a sparse file over the transfer limit"],
      ["tests/worker/jobs/job_sandbox_slow_test.ts", "would take days to read"],
    ],
  },
  {
    attack: "Send labels that read other files or exhaust memory",
    defense: "A limited thread inspects them first",
    tests: [
      ["tests/sleap/labels/foreign_labels_slow_test.ts", "labels with data in other files"],
    ],
  },
  {
    attack: "Send an archive that escapes or fills the disk",
    defense: "Names, sizes and links are checked first",
    tests: [
      ["tests/sleap/labels/archive/unpacking_slow_test.ts", "an archive is refused"],
    ],
  },
  {
    attack: "Return results that read a laptop's files",
    defense: "Results are inspected before they are placed",
    tests: [
      ["tests/remote/run/submission_slow_test.ts", "refers to this machine's files"],
    ],
  },
  {
    attack: "Return results that contain a Git repository",
    defense: "They are refused",
    tests: [
      ["tests/sleap/labels/foreign_results_test.ts", "that Git would treat as a repository"],
    ],
  },
  {
    attack: "Send terminal control characters",
    defense: "They are stripped",
    tests: [
      ["tests/cli/hostile_text_test.ts", "terminal injection attacks"],
    ],
  },
  {
    attack: "Forge GPU hours or limits",
    defense: "Records and limits are signed",
    tests: [
      ["tests/mesh/ledger/ledger_test.ts", "refuses forged hours and limits"],
    ],
  },
  {
    attack: "Queue an oversized request",
    defense: "It is refused before it is written",
    tests: [
      ["tests/mesh/queue/hostile_request_test.ts", "too long for the room state"],
    ],
  },
  {
    attack: "Queue under another name",
    defense: "Only workers may name a job's owner",
    tests: [
      ["tests/mesh/queue/hostile_request_test.ts", "only a worker queues"],
    ],
  },
  {
    attack: "Jump the queue with a borrowed job ID or a false GPU count",
    defense: "Requests are matched by machine, and a job starts only on its turn",
    tests: [[
      "tests/suites/system/security/queue_rules_slow_test.ts",
      "a worker keeps the queue fair",
    ]],
  },
  {
    attack: "Take over a hold",
    defense: "The worker checks the invite",
    tests: [
      ["tests/mesh/ledger/accounting_test.ts", "only the owner forces a hold"],
    ],
  },
  {
    attack: "Read secrets from a support bundle or timeline",
    defense: "Secrets are removed, and members get only room events",
    tests: [
      ["tests/cli/record/bundle_test.ts", "none of the secrets"],
      ["tests/mesh/timeline/merge_test.ts", "not the rest of its log"],
    ],
  },
  {
    attack: "Open another user's dashboard",
    defense: "It checks a token, Host and Origin",
    tests: [
      ["tests/web/page_server_test.ts", "requires the token"],
      ["tests/web/page_server_test.ts", "works once"],
    ],
  },
  {
    attack: "Inject markup into the dashboard",
    defense: "Names are rendered as text under a strict content policy",
    tests: [
      ["tests/suites/system/web_slow_test.ts", "the dashboard updates live"],
    ],
  },
  {
    attack: "Read another job's output through its progress",
    defense: "Only the run name and numbers are shared",
    tests: [
      ["tests/worker/jobs/progress_reports_test.ts", "none of its output"],
    ],
  },
  {
    attack: "Read the server's logs or store",
    defense: "They hold no secrets",
    tests: [
      ["tests/signaling/log_test.ts", "writes no token, id token, secret or signature"],
    ],
  },
];
