"""Checks that programs written for a release, and data stored by it, work with this checkout.

Both versions are used from outside only. The groups of checks, for --only, are:

  help         Every old command, flag, choice and setting is still accepted.
  tour         Exit codes, HTTP statuses, JSON keys and their types of most commands, and an upgrade
               on the folders that they leave. To cover another command, add a line to tour.py.
  followed     Events, exit codes and result files of each kind of job.
  failed       The same for jobs that fail, and `why`.
  detached     --detach, then `jobs`, `why`, `logs`, `follow` and `results`.
  stopped      `stop`.
  cancelled    `cancel` and `rerun`.
  python       A program for the Python package.
  typescript   A program for mod.ts, which must also type-check.
  mixed        An old laptop with new workers, and the reverse.
  keepers      An old and a new worker keep one job, and either takes over from the other.
  upgraded     Finished, running and queued jobs survive an upgrade of all machines.

New keys and event types are allowed. A group is skipped if the release lacks a feature that it
uses. The job groups are in scenarios.py. The release's answers to them are recorded in
tests/fixtures/release_answers. After a change to the scenarios, the next run records them again,
which takes longer: commit the new files.

Needs Linux and the git history. Set KEEP=1 to keep the temporary folder with all logs.
"""

from __future__ import annotations

import argparse
import json
import re
import subprocess
import sys
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from typing import TypeVar

from comparison import Answer, differences, digests, gone, kept, members_kept, same
from job_checks import GROUPS, job_checks
from machines import PATIENCE, ROOT, TEMP, Json, Process, descendants, kill, until
from release import Version, command_faults
from tour import DEMO, TRAINER, Lab
from verdict import check, verdicts

Item = TypeVar("Item")
Result = TypeVar("Result")

LAST_RELEASE = "35c93254"
GROUP_NAMES = ["help", "tour", *GROUPS]


def both(work: Callable[[Item], Result], items: Iterable[Item]) -> list[Result]:
    with ThreadPoolExecutor(2) as pool:
        return list(pool.map(work, items))


def upgrade(lab: Lab, current: Version) -> None:
    """Stops the old lab and starts the new version on its folders."""
    lab.worker.stop()
    lab.server.stop()
    lab.version = current
    if not check("data: the server opens its old folder", lab.start_server):
        lab.start_server("empty-server")
    has_room = check(
        "data: the room and its invite work", lambda: lab.machine("owner").ask("extend-room")
    )
    check(
        "data: the owner's id token works",
        lambda: same(
            200, lab.http("/extend-room", {"room_id": lab.http_room["room_id"]}, lab.id_token)[0]
        ),
    )
    if not has_room:
        print("       (the following checks use a new room)")
        lab.invite = lab.machine("owner", invite="").ask("create-room", "--server", lab.url)[
            "invite"
        ]
    owner, laptop = lab.machine("owner"), lab.machine("laptop")
    check("data: the worker opens its old folder", lab.start_worker)
    if lab.baseline.protocol > 1:
        check("data: the worker keeps its id", same, lab.worker_id, lab.worker.event()["peer_id"])
    check(
        "data: the old id selects the worker",
        laptop.ask,
        *DEMO,
        "--dry-run",
        "--worker",
        lab.worker_id,
    )
    if lab.members:
        check(
            "data: the members are kept",
            lambda: members_kept(lab.members, owner.ask("room", "members")),
        )
        check(
            "data: a personal invite works",
            lambda: lab.machine("ann", invite=lab.ann).ask("discover"),
        )
        check(
            "data: a revoked invite stays revoked",
            lambda: same(5, lab.machine("ben", invite=lab.ben).run("discover").code),
        )
        check("data: the owner can still invite", lambda: owner.ask("invite", "--for", "cleo"))
    if lab.history:
        # Asked from a machine that has no copy of the ledger.
        check(
            "data: the history is whole",
            lambda: kept(lab.history["jobs"], lab.machine("fresh").ask("history")["jobs"]),
        )
    if lab.limits:
        check(
            "data: the limits are kept",
            lambda: kept(lab.limits, lab.machine("fresh").ask("limits", "ann")),
        )
    check(
        "data: the laptop lists its old job",
        lambda: gone([lab.job], re.findall(r"job-\w+", json.dumps(laptop.ask("jobs")))),
    )

    def fetch(command: str, *flags: str) -> list[str]:
        laptop.ask(command, lab.job, *flags, "--output", f"new-{command}")
        return same(digests(laptop.home / "model"), digests(laptop.home / f"new-{command}"))

    check("data: results fetches an old job, byte for byte", fetch, "results")
    check("data: follow fetches an old job, byte for byte", fetch, "follow", "--from-start")
    check(
        "data: an old model predicts",
        lambda: laptop.ask(
            "track", "fly.pkg.slp", "--runner", "demo", "--model", "model", "--output", "new-track"
        ),
    )


def python(lab: Lab, package: Version, script: str) -> Json:
    machine = lab.machine(
        f"python-{package.name}", env={"PYTHONPATH": str(package.tree / "lib/python")}
    )
    return (
        Process(
            [sys.executable, "-B", ROOT / "tests/python/compat" / script, *lab.version.program],
            machine.home,
            machine.env,
        )
        .wait(2 * PATIENCE)
        .ok()
    )


def mixed_room(lab: Lab) -> None:
    lab.start_worker("elder", lab.baseline)
    laptop = lab.machine("laptop")
    assert until(
        lambda: sum(each["alive"] for each in laptop.ask("discover")["workers"]) == 2, 20
    ), "they do not meet"
    laptop.ask(*DEMO, "--worker", "elder", "--output", "from-elder")


def told_to_upgrade(lab: Lab) -> None:
    complaint = lab.machine("late", lab.baseline).run("discover", "--json").complaint()
    assert "Upgrade sleap-rtc" in complaint, complaint


def check_help(baseline: Version, current: Version) -> None:
    both(
        lambda version: [version.help(command) for command in baseline.commands],
        [baseline, current],
    )
    for command in baseline.commands:
        check(f"command and flags of {command}", command_faults, baseline, current, command)
    keys, listed = baseline.settings(), current.settings()
    check(
        "TOML keys",
        lambda: gone(
            keys, [key for key in keys if key in listed or current.knows(key, current.with_setting)]
        ),
    )
    sources = "lib/**/*.ts", "signaling/**/*.ts"
    check(
        "documented environment variables are still in the source",
        lambda: gone(
            baseline.variables("*.md", "docs/**/*.md") & baseline.variables(*sources),
            current.variables(*sources),
        ),
    )


def check_tour(baseline: Version, current: Version) -> None:
    for name in "bin", "mount":
        (TEMP / name).mkdir()
    (TEMP / "bin/sleap-nn").write_text(TRAINER)
    (TEMP / "bin/sleap-nn").chmod(0o755)
    old, new = Lab(baseline, baseline), Lab(current, baseline)
    toured = both(
        lambda lab: check(f"the tour of the {lab.name} version runs to its end", lab.tour),
        [old, new],
    )
    for title, answer in old.answers.items():
        if baseline.protocol == 1 and title.startswith("HTTP POST /delete-"):
            check(
                f"documented change: {title} needs the owner",
                differences,
                (403, []),
                new.answers.get(title),
            )
        elif title.endswith("/discover-workers") and answer[0] == 403:
            # ddc2f6b7 refused a member's token here, contrary to its API reference.
            corrected: Answer = (200, [{"workers": [], "epoch": 0, "term": 0}])
            check(f"corrected: {title}", differences, corrected, new.answers.get(title))
        else:
            check(title, differences, answer, new.answers.get(title))
    if not all(toured):
        return
    if baseline.protocol == 1:
        moved = [place.replace("named_*-*/", "models/named.demo.n=1/") for place in old.places]
        check("documented change: results go to models/", gone, moved, new.places)
    else:
        check("paths of results", gone, old.places, new.places)
    check("HTTP routes in /openapi.json", lambda: gone(old.routes, new.routes))
    check("names of metrics", lambda: gone(old.metrics, new.metrics))

    def with_old_lab() -> None:
        if baseline.protocol == current.protocol:
            check(
                "mixed: new client, old server and worker",
                lambda: old.machine("guest", current).ask(*DEMO),
            )
        upgrade(old, current)
        if baseline.protocol == current.protocol:
            check(
                "mixed: old client, new server and worker",
                lambda: old.machine("late", baseline).ask(*DEMO),
            )
            check("mixed: an old and a new worker share a room", lambda: mixed_room(old))
        else:
            check("documented change: an old client is told to upgrade", told_to_upgrade, old)

    def with_new_lab() -> None:
        if not (baseline.tree / "lib/python").is_dir():
            return print("       (the old version has no Python package)")
        check(
            "Python: names and parameters",
            lambda: gone(
                *(python(new, each, "public_names.py")["names"] for each in (baseline, current))
            ),
        )
        for package in baseline, current:
            check(
                f"Python: old calls with the {package.name} package and the new program",
                python,
                new,
                package,
                "released_calls.py",
            )

    both(lambda work: work(), [with_old_lab, with_new_lab])


def main(commit: str, groups: list[str], is_cached: bool) -> None:
    (TEMP / "source").mkdir()
    subprocess.run(
        ["tar", "-xC", TEMP / "source"],
        input=subprocess.check_output(["git", "archive", commit], cwd=ROOT),
        check=True,
    )
    baseline, current = both(lambda pair: Version(*pair), [("old", TEMP / "source"), ("new", ROOT)])
    assert "train" in baseline.commands, "cannot read the old list of commands"
    if "help" in groups:
        check_help(baseline, current)
    if "tour" in groups:
        check_tour(baseline, current)
        kill(descendants)
    job_checks([name for name in GROUPS if name in groups], baseline, current, commit, is_cached)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(
        prog="deno task compat",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("commit", nargs="?", default=LAST_RELEASE, help="default: %(default)s")
    parser.add_argument(
        "--only",
        action="append",
        choices=GROUP_NAMES,
        metavar="GROUP",
        help="run only this group; may be repeated",
    )
    parser.add_argument(
        "--no-cache", action="store_true", help="record the release's answers again"
    )
    options = parser.parse_args()
    lookup = ["git", "rev-parse", "--verify", f"{options.commit}^{{commit}}"]
    found = subprocess.run(lookup, cwd=ROOT, capture_output=True, text=True, check=False)
    if found.returncode != 0:
        parser.error(
            f"no commit {options.commit}. In a shallow clone, run `git fetch --unshallow`."
        )
    groups = options.only or GROUP_NAMES
    check("all checks run", main, found.stdout.strip(), groups, not options.no_cache)
    print(f"{sum(verdicts)} of {len(verdicts)} hold")
    sys.exit(0 if all(verdicts) else 1)
