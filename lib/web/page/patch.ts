/**
 * Computes and applies patches between models, so that unchanged parts are neither sent nor
 * redrawn.
 */

import type { PageJob, PageModel } from "./model.ts";

/** The parts of a model that changed. An unchanged job is given by its previous index. */
export type PagePatch = Partial<Omit<PageModel, "jobs"> & { jobs: readonly (PageJob | number)[] }>;

/** Returns the patch that turns `before` into `after`. */
export function patchBetween(before: PageModel, after: PageModel): PagePatch {
  const former = new Map(Object.entries(before));
  const patch = Object.fromEntries(
    Object.entries(after).filter(([name, part]) => !isEqual(former.get(name), part)),
  );
  if (!("jobs" in patch)) return patch;
  const indexes = new Map(before.jobs.map(({ id }, index) => [id, index]));
  const jobs = after.jobs.map((job) => {
    const index = indexes.get(job.id);
    return index !== undefined && isEqual(before.jobs[index], job) ? index : job;
  });
  return { ...patch, jobs };
}

/** `before` with a patch applied. Parts and jobs that did not change stay the same objects. */
export function patchedModel(before: PageModel, patch: PagePatch): PageModel {
  const jobs = patch.jobs?.flatMap((job) => typeof job === "number" ? before.jobs[job] ?? [] : job);
  return { ...before, ...patch, jobs: jobs ?? before.jobs };
}

function isEqual(one: unknown, other: unknown): boolean {
  if (Array.isArray(one) && Array.isArray(other)) {
    return one.length === other.length && one.every((item, at) => isEqual(item, other[at]));
  }
  return one === other || JSON.stringify(one) === JSON.stringify(other);
}
