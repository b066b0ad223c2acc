/** Finds and formats the published models, jobs and results that only one online worker has. */

import type { PublishedModel } from "../../client/models/published_models.ts";
import { isActive, type JobView } from "../../client/view/task_view.ts";
import type { PeerId } from "../../base/id.ts";
import {
  copiesText,
  groupCopies,
  jobCopy,
  modelCopy,
  type SingleCopy,
} from "../../keeper/core/single_copy.ts";
import { namesAmong } from "../../protocol/name/peer_name.ts";

/** For each worker, the data that only it has. */
export type SingleCopies = ReadonlyMap<PeerId, readonly SingleCopy[]>;

export function singleCopies(
  models: readonly Pick<PublishedModel, "id" | "model" | "keepers">[],
  jobs: readonly Pick<JobView, "tasks">[],
  online: readonly { readonly peer_id: PeerId }[],
): SingleCopies {
  const isOnline = (worker: PeerId) => online.some(({ peer_id }) => peer_id === worker);
  const single = [
    ...models.map(({ id, model, keepers }) => ({ keepers, copy: modelCopy(id, model.name) })),
    ...jobs.flatMap(({ tasks }) => tasks).map((task) => ({
      keepers: task.keepers ?? [],
      copy: jobCopy(task.jobId, !isActive(task)),
    })),
  ].flatMap(({ keepers, copy }) => {
    const [worker, other] = keepers.filter(isOnline);
    return worker === undefined || other !== undefined ? [] : { worker, copy };
  });
  const byWorker = [...Map.groupBy(single, ({ worker }) => worker)];
  return new Map(
    byWorker.map(([worker, own]) => [worker, groupCopies(own.map(({ copy }) => copy))]),
  );
}

/** Returns one line for each worker. */
export function singleCopyLines(single: SingleCopies): string[] {
  const nameOf = namesAmong([...single.keys()]);
  return [...single].map(([worker, copies]) => `only ${nameOf(worker)} has ${copiesText(copies)}`);
}

/** Returns the entries as `--json` prints them. */
export function singleCopyJson(single: SingleCopies): (SingleCopy & { worker: PeerId })[] {
  return [...single].flatMap(([worker, copies]) => copies.map((copy) => ({ ...copy, worker })));
}
