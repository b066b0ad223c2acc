/** The client side of a worker, for whoever starts one. */

import { join } from "node:path";
import type { CopyClient } from "../../runtime/failover/copy_client.ts";
import { removeTree } from "../../runtime/system/folder_content.ts";
import { GATHERED_FOLDER, gatherFiles } from "./file_gathering.ts";
import { WorkerKeeper } from "./worker_keeper.ts";

/** What a worker does as a client of other workers. */
export const copyClient: CopyClient = {
  async openKeeper(host) {
    await removeTree(join(host.folder, GATHERED_FOLDER));
    return await WorkerKeeper.open(host);
  },
  gatherFiles,
};
