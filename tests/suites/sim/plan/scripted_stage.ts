/** A simulated room without random faults, in which a test starts and stops each host. */

import { PLAN_CODE, type PlanCode } from "./plan_code.ts";
import { PlanReferee } from "./plan_referee.ts";
import { type Role, SimHost } from "./sim_host.ts";
import { SimKeeper, type Stage } from "./sim_keeper.ts";
import { SimRoom } from "./sim_room.ts";

export class ScriptedStage implements Stage {
  readonly room = new SimRoom(1);
  readonly referee = new PlanReferee(this.room);
  readonly keepers = new Map<SimHost, SimKeeper>();
  readonly viewLag = 1;

  constructor(readonly code: PlanCode = PLAN_CODE) {}

  add(name: string, role: Role): SimHost {
    const host = new SimHost(name, role, { machine: name, person: "ann" }, this.room);
    this.room.hosts.push(host);
    return host;
  }

  start(host: SimHost, options?: { drives: boolean }): SimKeeper {
    host.boot();
    const keeper = new SimKeeper(host, this);
    this.keepers.set(host, keeper);
    this.room.members.set(host, keeper);
    keeper.restore(options);
    return keeper;
  }

  crash(host: SimHost): void {
    this.keepers.delete(host);
    host.state = "off";
    for (const request of this.room.requests) {
      if (request.from === host) this.room.withdraw(request);
    }
    this.room.members.delete(host);
    this.room.links.notice();
  }

  wait(seconds: number): void {
    const { room } = this;
    for (let left = seconds; left > 0; left--) {
      room.tick();
      for (const keeper of this.keepers.values()) keeper.tick();
      room.grant(() => {});
    }
  }
}
