/** Tests that the name of a member's video reaches neither other members nor a shared dashboard. */

import { doesNotMatch, equal, match } from "node:assert/strict";
import { join } from "node:path";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { sparePort } from "./harness/daemon.ts";
import { startDashboard } from "./harness/dashboard.ts";
import { trackerScene } from "./harness/slow_tracker.ts";
import { endsWith, onStage } from "./harness/stage.ts";

Deno.test("e2e: only its owner sees a name that comes from a file", () =>
  onStage("auto", async (stage) => {
    const { lab, folder } = stage;
    const scene = await trackerScene(stage, ["patient.mp4"], 1);
    await Deno.writeTextFile(scene.hold, "");
    const output = async (env: Record<string, string>, ...args: string[]) =>
      (await endsWith(lab.start(args, env), 0, HANG_MS)).stdout;
    const member = async (name: string) => ({
      SLEAP_RTC_HOME: join(folder, name),
      SLEAP_RTC_INVITE: JSON.parse(await output({}, "invite", "--for", name, "--json")).invite,
    });
    const [ann, bob] = await Promise.all([
      member("ann"),
      member("bob"),
      stage.worker("gpu", scene.trainer),
    ]);
    const track = lab.start(["track", ...scene.videos, "--model", scene.model, "--json"], ann);
    const started = await track.line(({ event }) => event === "started", "its start", HANG_MS);
    const id = String(started["job_id"]);

    // Each computer shares its first dashboard after a rotation, which admits no new key.
    await output(bob, "discover");
    await output({}, "room", "rotate");
    const share = (env: Record<string, string>) =>
      startDashboard(stage, ["--share", "--host", "127.0.0.1", "--port", String(sparePort())], env);
    const dashboards = await Promise.all([share({}), share(ann)]);
    for (const shared of dashboards) {
      const page = await eventually("the job's page", async () => {
        const text = await (await shared.request(id)).text();
        return text.includes("running") ? text : undefined;
      }, HANG_MS);
      doesNotMatch(page, /patient/);
      for (const route of ["log", "archive", "quality", "previews"]) {
        equal(await shared.status("GET", `${id}/${route}`), 403, route);
      }
    }
    for (const args of [["jobs", "--json"], ["top", "--once"], ["history", "--json"]]) {
      const [own, foreign] = await Promise.all([output(ann, ...args), output(bob, ...args)]);
      match(own, /patient/);
      match(foreign, /ann/);
      doesNotMatch(foreign, /patient/);
    }

    await Deno.remove(scene.hold);
    await endsWith(track, 0, HANG_MS);
    for (const shared of dashboards) {
      const isGone = async () => await shared.status("GET", id) === 404 || undefined;
      await eventually("that the finished job has no page", isGone, HANG_MS);
      equal(await shared.status("GET", `${id}/video`), 404);
      await shared.program.end();
    }
  }));
