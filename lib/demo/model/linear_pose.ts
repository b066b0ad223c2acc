/**
 * Trains a linear map from a downscaled image to keypoints. It really learns, but it is a toy and
 * not a usable pose estimator.
 */

import { type Random, shuffle } from "../../base/random.ts";

/**
 * A training example: an image's grey values, and its keypoints as x, y pairs. NaN means unknown.
 */
export interface Example {
  /** Examples from one frame share an image, so they stay on the same side of a split. */
  readonly frame: number;
  readonly pixels: Float32Array;
  readonly keypoints: Float32Array;
}

/** The training and validation sets. */
export interface Split {
  readonly training: readonly Example[];
  readonly validation: readonly Example[];
  /** Whether the only frame serves as both sets, which makes the validation loss too low. */
  readonly isValidationTraining: boolean;
}

/** The share of frames held out for validation, as in sleap-nn. */
const VALIDATION_FRACTION = 0.1;

/** Splits `examples` randomly by frame. Of two or more frames, at least one is held out. */
export function splitByFrame(examples: readonly Example[], random: Random): Split {
  const frames = shuffle([...new Set(examples.map(({ frame }) => frame))], random);
  if (frames.length < 2) {
    return { training: examples, validation: examples, isValidationTraining: true };
  }
  const heldOut = new Set(
    frames.slice(0, Math.max(1, Math.round(VALIDATION_FRACTION * frames.length))),
  );
  return {
    training: examples.filter(({ frame }) => !heldOut.has(frame)),
    validation: examples.filter(({ frame }) => heldOut.has(frame)),
    isValidationTraining: false,
  };
}

/** Adam's β1, β2 and ε, with the values from its paper. */
const MEAN_DECAY = 0.9;
const SQUARE_DECAY = 0.999;
const EPSILON = 1e-8;

/**
 * A model in which each output is a weighted sum of the image's features plus a bias. All weights
 * start at zero, which puts every keypoint in the top left corner.
 *
 * It is trained in mini-batches with Adam (Kingma and Ba, "Adam: A Method for Stochastic
 * Optimization", 2015), so that the usual sleap-nn learning rates work.
 */
export class LinearPose {
  /** One row per output. The last weight of a row is its bias. */
  readonly weights: Float32Array;
  readonly #inputs: number;
  readonly #outputs: number;
  readonly #means: Float32Array;
  readonly #squares: Float32Array;
  #steps = 0;

  /**
   * @param pixels The number of pixels per image.
   * @param outputs The number of coordinates, which is twice the number of keypoints.
   */
  constructor(pixels: number, outputs: number) {
    this.#inputs = pixels + 1;
    this.#outputs = outputs;
    this.weights = new Float32Array(this.#inputs * outputs);
    this.#means = new Float32Array(this.weights.length);
    this.#squares = new Float32Array(this.weights.length);
  }

  /** The weights and the optimizer's state. */
  get state(): { weights: number[]; means: number[]; squares: number[]; steps: number } {
    const weights = [...this.weights];
    const means = [...this.#means];
    const squares = [...this.#squares];
    return { weights, means, squares, steps: this.#steps };
  }

  /** Loads the state of a model of the same size. */
  restore({ weights, means, squares, steps }: LinearPose["state"]): void {
    this.weights.set(weights);
    this.#means.set(means);
    this.#squares.set(squares);
    this.#steps = steps;
  }

  /** Predicts keypoints as x, y pairs, in fractions of the frame's size. */
  predict(pixels: Float32Array): Float32Array {
    return this.#apply(extractFeatures(pixels));
  }

  /**
   * Returns the mean squared error over the known coordinates, in fractions of the frame's size.
   */
  loss(examples: readonly Example[]): number {
    let sum = 0;
    let count = 0;
    for (const { pixels, keypoints } of examples) {
      const prediction = this.predict(pixels);
      const errors = residuals(prediction, keypoints);
      sum += errors.reduce((total, error) => total + error * error, 0);
      count += keypoints.reduce((total, value) => total + (Number.isNaN(value) ? 0 : 1), 0);
    }
    return count === 0 ? 0 : sum / count;
  }

  /**
   * Trains for one epoch in shuffled batches. Returns the training loss: each batch's loss before
   * its step, averaged over the known coordinates.
   */
  trainEpoch(
    examples: readonly Example[],
    { learningRate, batchSize, random }: {
      learningRate: number;
      batchSize: number;
      random: Random;
    },
  ): number {
    const order = shuffle(examples, random);
    let sum = 0;
    let count = 0;
    for (let from = 0; from < order.length; from += batchSize) {
      const batch = this.#gradient(order.slice(from, from + batchSize));
      sum += batch.squares;
      count += batch.count;
      this.#step(batch.gradient, learningRate);
    }
    return count === 0 ? 0 : sum / count;
  }

  /**
   * Returns the gradient of the batch's loss, its sum of squared errors and its coordinate count.
   */
  #gradient(batch: readonly Example[]): { gradient: Float32Array; squares: number; count: number } {
    const gradient = new Float32Array(this.weights.length);
    let squares = 0;
    let count = 0;
    for (const { pixels, keypoints } of batch) {
      const features = extractFeatures(pixels);
      const errors = residuals(this.#apply(features), keypoints);
      for (const [output, error] of errors.entries()) {
        if (Number.isNaN(keypoints[output])) continue;
        squares += error * error;
        count++;
        const row = output * this.#inputs;
        for (const [input, feature] of features.entries()) {
          gradient[row + input] = (gradient[row + input] ?? 0) + 2 * error * feature;
        }
      }
    }
    const scale = count === 0 ? 0 : 1 / count;
    return { gradient: gradient.map((value) => value * scale), squares, count };
  }

  #step(gradient: Float32Array, learningRate: number): void {
    this.#steps++;
    const meanScale = 1 / (1 - MEAN_DECAY ** this.#steps);
    const squareScale = 1 / (1 - SQUARE_DECAY ** this.#steps);
    for (const [index, slope] of gradient.entries()) {
      const mean = MEAN_DECAY * (this.#means[index] ?? 0) + (1 - MEAN_DECAY) * slope;
      const square = SQUARE_DECAY * (this.#squares[index] ?? 0) +
        (1 - SQUARE_DECAY) * slope * slope;
      this.#means[index] = mean;
      this.#squares[index] = square;
      const step = (mean * meanScale) / (Math.sqrt(square * squareScale) + EPSILON);
      this.weights[index] = (this.weights[index] ?? 0) - learningRate * step;
    }
  }

  #apply(features: Float32Array): Float32Array {
    const outputs = new Float32Array(this.#outputs);
    for (let output = 0; output < this.#outputs; output++) {
      const row = output * this.#inputs;
      let sum = 0;
      for (let input = 0; input < this.#inputs; input++) {
        sum += (this.weights[row + input] ?? 0) * (features[input] ?? 0);
      }
      outputs[output] = sum;
    }
    return outputs;
  }
}

/** Normalizes to zero mean and unit length, so that lighting does not matter, and appends a 1. */
function extractFeatures(pixels: Float32Array): Float32Array {
  const mean = pixels.reduce((sum, value) => sum + value, 0) / Math.max(1, pixels.length);
  const length = Math.hypot(...pixels.map((value) => value - mean));
  const scale = length === 0 ? 0 : 1 / length;
  const features = new Float32Array(pixels.length + 1);
  for (const [index, value] of pixels.entries()) features[index] = (value - mean) * scale;
  features[pixels.length] = 1;
  return features;
}

/** Returns each coordinate's error, or 0 if the coordinate is unknown. */
function residuals(prediction: Float32Array, keypoints: Float32Array): Float32Array {
  return prediction.map((value, index) => {
    const wanted = keypoints[index] ?? NaN;
    return Number.isNaN(wanted) ? 0 : value - wanted;
  });
}
