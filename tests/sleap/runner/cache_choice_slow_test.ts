/** Tests whether a training caches its frames, with a stand-in for `ModelTrainer`. */

import { equal, match } from "node:assert/strict";
import { pythonOf } from "../../../lib/sleap/programs/trainer_python.ts";
import { lacks } from "../../requirements.ts";
import { PYTHON_SOURCES } from "../../support/python_sources.ts";

/**
 * Trains on 100 frames of 1 MB, with the configuration in its argument. Prints the pipeline, which
 * must be saved only if that configuration names it.
 */
const TRAINING = `
import io, json, sys
from types import SimpleNamespace
from omegaconf import OmegaConf
from sleap_rtc_worker.shortcuts.frame_cache import cache_frames_by_default
class ModelTrainer:
    @classmethod
    def get_model_trainer_from_config(cls, config):
        frames = [SimpleNamespace(video=SimpleNamespace(shape=json.loads(sys.argv[2]), backend=None))] * 50
        config = OmegaConf.merge({"data_config": {"data_pipeline_fw": "torch_dataset"}}, config)
        return SimpleNamespace(config=config, train_labels=[frames], val_labels=[frames])
sys.modules["sleap_nn.training.model_trainer"] = SimpleNamespace(ModelTrainer=ModelTrainer)
sys.modules["sleap_nn.data.custom_datasets"] = SimpleNamespace(BaseDataset=SimpleNamespace(_fill_cache=None))
cache_frames_by_default()
trainer = ModelTrainer.get_model_trainer_from_config(OmegaConf.create(sys.argv[1]))
OmegaConf.save(trainer.config, saved := io.StringIO())
assert ("data_pipeline_fw" in saved.getvalue()) == ("data_pipeline_fw" in sys.argv[1])
print(trainer.config.data_config.data_pipeline_fw)
`;

const CASES = [
  {
    name: "frames that fit are cached",
    mb: 100,
    printed: /^Caching.* need 100 MB.*\n.*_memory\n$/,
  },
  { name: "others are not", mb: 99, printed: /^Not caching.* may use 99 MB\ntorch_dataset\n$/ },
  {
    name: "the copies of data loaders count",
    mb: 100,
    config: "trainer_config: {val_data_loader: {num_workers: 2}}",
    printed: /^Not caching.*\ntorch_dataset\n$/,
  },
  {
    name: "a configured pipeline stays",
    mb: 100,
    config: "data_config: {data_pipeline_fw: torch_dataset}",
    printed: /^torch_dataset\n$/,
  },
  {
    name: "a video without a shape is not",
    mb: 100,
    shape: "null",
    printed: /size is unknown.*\ntorch_dataset\n$/,
  },
  {
    name: "a further GPU follows the first",
    mb: 1,
    env: { SLEAP_RTC_FRAME_CACHE: "on" },
    printed: /^torch_dataset_cache_img_memory\n$/,
  },
];

for (const { name, mb, config = "{}", shape = "[9, 1000, 1000, 1]", env, printed } of CASES) {
  Deno.test(`frame cache: ${name}`, { ignore: lacks("sleap-nn") }, async () => {
    const python = await pythonOf(Deno.env.get("SLEAP_NN") ?? "") ?? "";
    const { stdout, stderr } = await new Deno.Command(python, {
      args: ["-c", TRAINING, config, shape],
      env: { ...PYTHON_SOURCES, SLEAP_RTC_FRAME_CACHE: String(mb * 1e6), ...env },
    }).output();
    equal(new TextDecoder().decode(stderr), "");
    match(new TextDecoder().decode(stdout), printed);
  });
}
