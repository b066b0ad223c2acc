/** Tests when standbys start and end. */

import { deepEqual } from "node:assert/strict";
import {
  planStandbys,
  type StandbyInfo,
  type StandbyState,
} from "../../../lib/worker/core/standby_policy.ts";

const GB = 1024 ** 3;
const idle = (state: StandbyState) => ({ state, isBusy: false });
const busy = (state: StandbyState) => ({ state, isBusy: true });
const USUAL = {
  slots: [idle("absent")],
  isWanted: true,
  runs: 0,
  cores: 2,
  availableBytes: 8 * GB,
};

const CASES: Record<string, [Partial<StandbyInfo>, ReturnType<typeof planStandbys>]> = {
  "an idle worker starts one": [{}, { end: [], start: 0 }],
  "one at a time": [{ slots: [idle("importing"), idle("absent")] }, { end: [] }],
  "the next free slot follows": [{ slots: [idle("ready"), idle("blocked"), idle("absent")] }, {
    end: [],
    start: 2,
  }],
  "none starts beside a job on a small machine": [{
    slots: [busy("absent"), idle("absent")],
    runs: 1,
  }, { end: [] }],
  "one starts beside a job on a large machine": [{
    slots: [busy("absent"), idle("absent")],
    runs: 1,
    cores: 16,
  }, { end: [], start: 1 }],
  "an import yields to a job, unless that job may take it": [{
    slots: [busy("importing"), idle("importing"), idle("ready")],
    runs: 1,
  }, { end: [1] }],
  "none starts or ends with a little memory": [{
    slots: [idle("ready"), idle("absent")],
    availableBytes: 3 * GB,
  }, { end: [] }],
  "all yield under memory pressure": [{
    slots: [busy("ready"), idle("importing"), idle("blocked")],
    availableBytes: GB,
  }, { end: [0, 1] }],
  "all end if the worker takes no jobs": [{
    slots: [idle("ready"), idle("absent")],
    isWanted: false,
  }, { end: [0] }],
};

for (const [name, [info, plan]] of Object.entries(CASES)) {
  Deno.test(`standby: ${name}`, () => deepEqual(planStandbys({ ...USUAL, ...info }), plan));
}
