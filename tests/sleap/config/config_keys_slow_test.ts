/** Compares the table of configuration keys with the schema of a real sleap-nn. */

import { deepEqual, ok } from "node:assert/strict";
import { z } from "zod";
import { acceptedKeys } from "../../../lib/sleap/config/config_keys.ts";
import { pythonOf } from "../../../lib/sleap/programs/trainer_python.ts";
import { lacks } from "../../requirements.ts";
import { pythonOutput } from "../../suites/system/harness/paced_sleap_nn.ts";

const LIST_KEYS = `
import attrs, json, typing, sleap_nn
from sleap_nn.config.training_job_config import TrainingJobConfig

def keys(section, prefix=""):
    for field in attrs.fields(section):
        yield prefix + field.name
        for inner in filter(attrs.has, (field.type, *typing.get_args(field.type))):
            yield from keys(inner, f"{prefix}{field.name}.")

print(json.dumps([sleap_nn.__version__, list(keys(TrainingJobConfig))]))
`;

Deno.test("the table has every key of the installed sleap-nn", {
  ignore: lacks("sleap-nn"),
}, async () => {
  const python = await pythonOf(Deno.env.get("SLEAP_NN") ?? "");
  ok(python !== undefined);
  const [version, keys] = z.tuple([z.string(), z.array(z.string()).min(100)])
    .parse(JSON.parse(await pythonOutput(python, "-c", LIST_KEYS)));
  const listed = [...acceptedKeys(version)].flatMap(([section, names]) =>
    names.map((name) => section === "" ? name : `${section}.${name}`)
  );
  const advice = `Run \`python3 scripts/sleap_nn_keys.py ${version}\``;
  deepEqual(keys.filter((key) => !listed.includes(key)), [], advice);
});
