/** Applies the workers' manifest to a real API server and controller. There is no node to run a pod. */

import assert from "node:assert/strict";
import { generateKeyPairSync, randomUUID } from "node:crypto";
import { join } from "node:path";
import { Program } from "../../../lib/demo/lab/program.ts";
import { HANG_MS, waitFor } from "../system/harness/condition.ts";
import { sparePort } from "../system/harness/daemon.ts";
import { endsWith } from "../system/harness/stage.ts";
import { given, REPOSITORY } from "./deployment.ts";

Deno.test("Kubernetes admits the workers' pods at the restricted level", async () => {
  await using cleanup = new AsyncDisposableStack();
  const cwd = await Deno.makeTempDir();
  cleanup.defer(() => Deno.remove(cwd, { recursive: true }));
  const start = (name: string, ...args: string[]) =>
    cleanup.adopt(
      new Program({ bin: join(given("TEST_KUBERNETES_BIN"), name), args, env: {}, cwd }),
      async (program) => void await program.end(),
    );
  const [store, peers] = [0, 1].map(() => `http://127.0.0.1:${sparePort()}`);
  const port = sparePort();
  const token = randomUUID();
  const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const files = {
    "key.pem": String(privateKey.export({ type: "pkcs8", format: "pem" })),
    "tokens.csv": `${token},admin,admin,system:masters\n`,
    "config.json": JSON.stringify({
      "current-context": "lab",
      contexts: [{ name: "lab", context: { cluster: "lab", user: "admin", namespace: "lab" } }],
      users: [{ name: "admin", user: { token } }],
      clusters: [{
        name: "lab",
        cluster: { server: `https://127.0.0.1:${port}`, "certificate-authority": "apiserver.crt" },
      }],
    }),
  };
  for (const [name, text] of Object.entries(files)) await Deno.writeTextFile(join(cwd, name), text);
  start(
    "etcd",
    ...[`--listen-client-urls=${store}`, `--advertise-client-urls=${store}`],
    ...[`--listen-peer-urls=${peers}`, `--initial-advertise-peer-urls=${peers}`],
    `--initial-cluster=default=${peers}`,
  );
  start(
    "kube-apiserver",
    ...[`--etcd-servers=${store}`, "--bind-address=127.0.0.1", `--secure-port=${port}`],
    ...["--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", "--cert-dir=."],
    ...["--token-auth-file=tokens.csv", "--service-account-issuer=https://localhost"],
    ...["--service-account-key-file=key.pem", "--service-account-signing-key-file=key.pem"],
  );
  const kubectl = (...args: string[]) => start("kubectl", "--kubeconfig=config.json", ...args);
  const run = (...args: string[]) => endsWith(kubectl(...args), 0, HANG_MS);
  await waitFor(
    "the API server",
    async () => (await kubectl("get", "--raw=/readyz").exited(HANG_MS)).success,
  );
  start(
    "kube-controller-manager",
    ...["--kubeconfig=config.json", "--secure-port=0", "--leader-elect=false"],
    "--controllers=statefulset,serviceaccount",
  );
  await run("create", "namespace", "lab");
  await run("label", "namespace", "lab", "pod-security.kubernetes.io/enforce=restricted");
  await run("wait", "--for=create", "serviceaccount/default", `--timeout=${HANG_MS}ms`);
  const unrestricted = await endsWith(kubectl("run", "plain", "--image=none"), 1, HANG_MS);
  assert.match(unrestricted.stderr, /violates PodSecurity "restricted/);

  const manifest = join(REPOSITORY, "deploy/kubernetes-workers.yaml");
  await run("apply", "--validate=strict", "--warnings-as-errors", "--filename", manifest);
  await run("scale", "statefulset", "sleap", "--replicas", "3");
  const pods = "pod/sleap-0\npod/sleap-1\npod/sleap-2\n";
  await waitFor("three pods", async () => (await run("get", "pods", "-o=name")).stdout === pods);
});
