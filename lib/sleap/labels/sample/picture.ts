/**
 * Decodes, scales and encodes greyscale images. This is the only module that imports the codecs.
 */

import { decode as decodePng, encode as encodePng, hasPngSignature } from "fast-png";
import { decode as decodeJpeg } from "jpeg-js";

/** Maximum pixels per image. Higher: a package can use more memory; lower: large frames fail. */
export const PICTURE_PIXELS_MAX = 64_000_000;

/** Deflate's maximum compression ratio: 258 bytes per 2 bits (RFC 1951, 3.2.5). */
const DEFLATE_RATIO_MAX = 1_032;

/** Grey values from 0 to 1, row by row. */
export interface Picture {
  readonly width: number;
  readonly height: number;
  readonly grey: Float32Array;
}

/**
 * Decodes a PNG or JPEG.
 *
 * @throws {Error} If `bytes` are neither, are damaged, or have more than {@linkcode
 *   PICTURE_PIXELS_MAX} pixels.
 */
export function decodePicture(bytes: Uint8Array): Picture {
  if (hasPngSignature(bytes)) {
    const header = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    // Check the size in the header (PNG specification, 11.2.1) before decompressing anything.
    const pixels = header.getUint32(16) * header.getUint32(20);
    checkPixels(pixels);
    if (pixels > DEFLATE_RATIO_MAX * bytes.length) {
      throw new Error(`The PNG image is incomplete: ${bytes.length} bytes for ${pixels} pixels`);
    }
    const { data, width, height, channels, depth, palette } = decodePng(bytes);
    if (depth < 8 || palette !== undefined) {
      throw new Error(
        `PNG images with a ${depth}-bit palette are not supported; use 8 or 16 bits per channel`,
      );
    }
    return { width, height, grey: greyOf(data, { channels, white: 2 ** depth - 1 }) };
  }
  if (bytes[0] === 0xff && bytes[1] === 0xd8) {
    const { data, width, height } = decodeJpeg(bytes, {
      useTArray: true,
      maxResolutionInMP: PICTURE_PIXELS_MAX / 1e6,
    });
    return { width, height, grey: greyOf(data, { channels: 4, white: 255 }) };
  }
  throw new Error("The image is not a PNG or JPEG");
}

/** Encodes a picture as an 8-bit grey PNG. */
export function encodePicture({ width, height, grey }: Picture): Uint8Array {
  const data = Uint8Array.from(grey, (value) => Math.round(255 * Math.min(1, Math.max(0, value))));
  return encodePng({ width, height, data, channels: 1, depth: 8 });
}

/** Scales an image to `size` × `size` by area averaging. */
export function shrink({ width, height, grey }: Picture, size: number): Float32Array {
  const shrunk = new Float32Array(size * size);
  for (let row = 0; row < size; row++) {
    const [top, bottom] = span(row, size, height);
    for (let column = 0; column < size; column++) {
      const [left, right] = span(column, size, width);
      let sum = 0;
      for (let y = top; y < bottom; y++) {
        for (let x = left; x < right; x++) sum += grey[y * width + x] ?? 0;
      }
      shrunk[row * size + column] = sum / ((bottom - top) * (right - left));
    }
  }
  return shrunk;
}

/** Returns the range of pixels that cell `index` covers, which is never empty. */
function span(index: number, cells: number, pixels: number): [number, number] {
  const from = Math.min(pixels - 1, Math.floor((index * pixels) / cells));
  return [from, Math.max(from + 1, Math.floor(((index + 1) * pixels) / cells))];
}

/** Averages the colour channels and ignores alpha, so the channel order does not matter. */
function greyOf(
  data: ArrayLike<number>,
  { channels, white }: { channels: number; white: number },
): Float32Array {
  const colours = channels < 3 ? 1 : 3;
  const grey = new Float32Array(Math.floor(data.length / channels));
  for (let pixel = 0; pixel < grey.length; pixel++) {
    let sum = 0;
    for (let colour = 0; colour < colours; colour++) sum += data[pixel * channels + colour] ?? 0;
    grey[pixel] = sum / (colours * white);
  }
  return grey;
}

function checkPixels(pixels: number): void {
  if (pixels <= 0 || pixels > PICTURE_PIXELS_MAX) {
    throw new Error(`The image must have 1 to ${PICTURE_PIXELS_MAX} pixels, but it has ${pixels}`);
  }
}
