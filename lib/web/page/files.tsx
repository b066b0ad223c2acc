/** Offers a job's results for download to the browser. */

import type { VNode } from "preact";
import { jobUrl } from "./api.ts";
import { Panel, usePaging } from "./panel.tsx";
import type { TaskResults } from "./shown_models.ts";

/** A batch has only the archive. Each of its videos lists its files on its own page. */
export function FilesPanel(
  { id, results }: { readonly id: string; readonly results: TaskResults },
): VNode {
  const [files, more] = usePaging(
    Object.entries(results).flatMap(([taskId, found]) =>
      (found?.files ?? []).map((name, number) => ({
        name,
        url: jobUrl(taskId, `/files/${number}`),
      }))
    ),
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
