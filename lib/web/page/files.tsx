/** Offers a job's results for download to the browser. */

import type { VNode } from "preact";
import { jobUrl } from "./api.ts";
import { Panel, usePaging } from "./panel.tsx";
import type { ShownModel, TaskResults } from "./shown_models.ts";

interface FilesProps {
  readonly id: string;
  readonly results: TaskResults;
  readonly models: readonly ShownModel[];
}

/** A batch has only the archive. Each of its videos lists its files on its own page. */
export function FilesPanel(
  { id, results, models }: FilesProps,
): VNode {
  const [files, more] = usePaging(
    Object.entries(results).flatMap(([taskId, found]) => {
      // The models of a split job have files of the same names.
      const model = taskId === id ? undefined : models.find((one) => one.taskId === taskId);
      return (found?.files ?? []).map((name, number) => ({
        name: model && !name.includes("/") ? `${model.name}: ${name}` : name,
        url: jobUrl(taskId, `/files/${number}`),
      }));
    }),
    20,
  );
  return (
    <Panel id="files" title="Save to this device">
      <ul class="files">
        <li>
          <a href={jobUrl(id, "/archive")} download>
            <b>All results (ZIP)</b>
          </a>
        </li>
        {files.map(({ name, url }) => (
          <li key={url}>
            <a href={url} download>{name}</a>
          </li>
        ))}
      </ul>
      {more}
    </Panel>
  );
}
