/** A random study in memory that knows its true poses, and carries out the plans of an export. */

import { below, pick, type Random } from "../../../../lib/base/random.ts";
import type { StudyJob } from "../../../../lib/client/study/core/job_record.ts";
import { emptyFolderRecord } from "../../../../lib/client/study/core/record_lookup.ts";
import { planUpkeep } from "../../../../lib/client/study/core/record_upkeep.ts";
import type { FolderRecord } from "../../../../lib/client/study/core/study_records.ts";
import { surveyStudy } from "../../../../lib/client/study/core/study_survey.ts";
import { planCombined } from "../../../../lib/client/tables/core/combined_plan.ts";
import {
  type ExportPlan,
  hasOpenQuestions,
  planExport,
} from "../../../../lib/client/tables/core/export_plan.ts";
import {
  accountForFiles,
  type StudyFile,
} from "../../../../lib/client/tables/core/file_accounts.ts";
import { type Draft, draftKey } from "../../../../lib/client/tables/core/table_sources.ts";
import type { ExportFormat } from "../../../../lib/sleap/runner/prediction_export.ts";
import type { MemoryDisk } from "./memory_disk.ts";

/** The truth about one recording. Its pose files and tables contain `ID:EDITS`. */
export interface Truth {
  readonly id: number;
  readonly fingerprint: string;
  readonly trackedAt: string;
  readonly part: string;
  readonly predictions: string;
  /** The file that has all edits. */
  latest: string;
  edits: number;
}

const FILE = { bytes: 9, modified: null, inode: null };
const FORMAT_CHOICES: ExportFormat[][] = [["csv"], ["h5"], ["csv", "h5"], ["nwb"]];

export class GeneratedStudy {
  readonly disk: MemoryDisk;
  readonly home: string;
  readonly truths: Truth[] = [];
  formats: ExportFormat[] = ["csv"];
  readonly #random: Random;
  readonly #drafts = new Map<string, Draft>();
  readonly #isCombined: boolean;
  #serial = 0;

  constructor(disk: MemoryDisk, random: Random) {
    this.disk = disk;
    this.home = disk.paths.join(disk.paths.userHome, "study");
    this.#random = random;
    this.#isCombined = below(2, random) === 0;
  }

  at(name: string): string {
    return this.disk.paths.resolve(this.home, name);
  }

  readonly changes: Record<string, () => void> = {
    track: () => {
      const video = this.#freeVideoPath();
      const fingerprint = `9-${++this.#serial}`;
      this.#saveVideo(video, fingerprint);
      this.#track(video, fingerprint, "nose");
    },
    trackArena: () => {
      const video = this.#pickVideo();
      const fingerprint = this.disk.files.get(video)?.fingerprint ?? "";
      const own = this.truths.filter((one) => one.fingerprint === fingerprint);
      if (own.length === 1) this.#track(video, fingerprint, "corner");
    },
    copy: () => this.#withUnedited((truth) => this.#copy(truth)),
    saveAs: () =>
      this.#withUnedited((truth) => {
        const name = `../final${truth.id}.slp`;
        const renamed = this.disk.paths.resolve(truth.latest, name);
        truth.latest = below(2, this.#random) ? renamed : truth.latest.replace(".slp", " copy.slp");
        truth.edits++;
        this.#savePoses(truth);
      }),
    correct: () => {
      const truth = pick(this.truths, this.#random);
      if (truth === undefined) return;
      truth.edits++;
      this.#savePoses(truth);
    },
    renameVideo: () => this.#exchange(this.#pickVideo(), this.#freeVideoPath()),
    exchangeVideos: () => this.#exchange(this.#pickVideo(), this.#pickVideo()),
    archiveVideo: () => this.disk.files.delete(this.#pickVideo()),
    addVideo: () => this.#saveVideo(this.#freeVideoPath(), `9-${++this.#serial}`),
    chooseFormats: () => this.formats = pick(FORMAT_CHOICES, this.#random) ?? [],
  };

  /** Plans once, and carries that out. It may stop midway, or write only some of the next drafts. */
  export(
    { isInterrupted, isHurried }: { isInterrupted: boolean; isHurried: boolean },
  ): { plan: ExportPlan; accounts: readonly StudyFile[] } {
    const { disk: { files, paths }, home } = this;
    const decide = this.disk.observe();
    const recordPath = this.at(".sleap-rtc-tables.json");
    const study = decide((inventory) => surveyStudy(inventory, home, true));
    const plan = decide((inventory) =>
      planExport(inventory, study, {
        saved: files.get(recordPath)?.tablesRecord,
        formats: this.formats,
        combined: this.#isCombined,
        submitted: [],
        sent: new Map(),
        drafts: this.#drafts,
        workPlaceOf: ({ file }) => paths.exportPlace(file.path),
      })
    );
    const { record, recordings } = plan;
    const accounts = decide((inventory) => accountForFiles(inventory, plan));
    const input = {
      home,
      record,
      recordings,
      hasOpenQuestions: hasOpenQuestions(plan),
      digestOf: String,
    };
    const combined = decide((inventory) => planCombined(inventory, input));
    const states = recordings.flatMap(({ state }) =>
      state ? { ...state, exports: [], tables: [] } : []
    );
    const { changes, marks } = decide((inventory) => planUpkeep(inventory, states));

    const moves = plan.placements.map(({ from, table }) => ({
      table,
      file: files.get(from) ?? { sha256: from },
    }));
    for (const table of plan.retirements) {
      files.set(this.at(`tables-old/${table}`), files.get(this.at(`tables/${table}`)) ?? {});
      files.delete(this.at(`tables/${table}`));
    }
    for (const { table, file } of isInterrupted ? moves.slice(0, 1) : moves) {
      files.set(this.at(`tables/${table}`), file);
    }
    files.set(recordPath, {
      file: FILE,
      tablesRecord: isInterrupted ? plan.interimRecord : record,
    });
    if (isInterrupted) return { plan, accounts };
    for (const table of plan.removals) files.delete(this.at(`tables/${table}`));
    if (combined.type === "write") {
      const sha256 = combined.parts.map((part) => part.sha256).sort().join();
      files.set(this.at("tables-combined.csv"), { sha256 });
      record.combined = { sha256: [sha256], basis: combined.basis };
    }
    for (const { folder, apply } of changes) apply(this.#recordIn(folder));
    for (const [file, correction] of marks) {
      if (correction) files.set(`${file}.provenance.corrected.json`, { correction });
      else files.delete(`${file}.provenance.corrected.json`);
    }
    this.#writeDrafts(plan, isHurried ? 1 : Infinity);
    return { plan, accounts };
  }

  #writeDrafts({ toWrite }: ExportPlan, max: number): void {
    for (const [recording, formats] of [...toWrite].slice(0, max)) {
      const sha256 = this.disk.files.get(recording.file.path)?.signature?.digest ?? "";
      for (const format of formats) {
        this.#drafts.set(draftKey(recording, format), {
          type: "written",
          path: sha256,
          sha256,
        });
      }
    }
  }

  #withUnedited(change: (truth: Truth) => void): void {
    const truth = pick(this.truths.filter(({ edits }) => edits === 0), this.#random);
    if (truth !== undefined) change(truth);
  }

  #pickVideo(): string {
    return pick(
      [...this.disk.files.keys()].filter((path) => path.endsWith(".mp4")),
      this.#random,
    ) ?? "";
  }

  /** Few names, so that they are often reused. */
  #freeVideoPath(): string {
    const folder = pick(["day1", "day2", "../../nas/day3"], this.#random);
    for (let cage = below(2, this.#random);; cage++) {
      const path = this.at(`${folder}/cage${cage}.mp4`);
      if (!this.disk.files.has(path)) return path;
    }
  }

  #exchange(one: string, other: string): void {
    const { files } = this.disk;
    for (const [path, file] of new Map([[one, files.get(other)], [other, files.get(one)]])) {
      if (file === undefined) files.delete(path);
      else files.set(path, file);
    }
  }

  #saveVideo(path: string, fingerprint: string): void {
    this.disk.files.set(path, { file: FILE, fingerprint });
  }

  /** Returns the file's digest, which differs after each save. */
  #savePoses({ id, edits, latest, part, trackedAt }: Truth): string {
    const sha256 = `bytes ${++this.#serial}`;
    this.disk.files.set(latest, {
      file: FILE,
      sha256,
      signature: { digest: `${id}:${edits}`, sample: [id], isSelection: false },
      outline: {
        bodyParts: [part],
        fps: 30,
        videoFrames: 9,
        origin: `${id}`,
        source: trackedAt,
        hasPredictions: true,
        hasLabels: false,
        isSparse: false,
      },
      videoFiles: [trackedAt],
    });
    return sha256;
  }

  #track(trackedAt: string, fingerprint: string, part: string): void {
    const id = ++this.#serial;
    const name = this.disk.paths.basename(trackedAt).replace(".mp4", ".predictions.slp");
    const usual = this.at(`${pick(["day1/predictions", "tracked"], this.#random)}/${name}`);
    const isApart = part === "corner" || this.disk.files.has(usual);
    const predictions = isApart ? this.at(`run${id}/${name}`) : usual;
    const truth = { id, fingerprint, trackedAt, part, predictions, latest: predictions, edits: 0 };
    const provenance: StudyJob = {
      job_id: `run${id}`,
      request: {
        submitted_at: "",
        inputs: { files: [{ path: trackedAt, fingerprint, sha256: null }] },
        videos: { files: [] },
        models: { files: [] },
        options: {},
      },
      results: [{ path: name, bytes: 9, sha256: this.#savePoses(truth) }],
    };
    this.disk.files.set(`${predictions}.provenance.json`, { provenance });
    this.truths.push(truth);
  }

  #copy(truth: Truth): void {
    const { files, paths } = this.disk;
    const { id, predictions } = truth;
    const folder = this.at("proofread");
    const name = `${id}/${paths.basename(predictions)}`;
    const source = paths.recordedPath(folder, predictions);
    const sha256 = files.get(predictions)?.sha256 ?? "";
    truth.latest = paths.join(folder, name);
    this.#recordIn(folder).copies[name] = {
      source,
      run: `run${id}`,
      video: truth.fingerprint,
      origin_sha256: sha256,
      sha256: this.#savePoses(truth),
      base: {
        file: source,
        sha256,
        poses: `${id}:0`,
        sample: [id],
        ancestors: [],
        is_corrected: false,
      },
    };
    const results = paths.dirname(predictions);
    this.#recordIn(results).copy_folders = [paths.recordedPath(results, folder)];
  }

  #recordIn(folder: string): FolderRecord {
    const path = this.disk.paths.join(folder, ".sleap-rtc-study.json");
    const folderRecord = this.disk.files.get(path)?.folderRecord ?? emptyFolderRecord();
    this.disk.files.set(path, { folderRecord });
    return folderRecord;
  }
}
