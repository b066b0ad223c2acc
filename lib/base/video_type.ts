/** Declares the file types that can hold a recording, and builds patterns for their names. */

/**
 * What a file holds. A `tiff` is one picture or a stack of them, and `labels` may embed frames. A
 * `foreign` recording is recognized only to tell its owner to convert it.
 */
type VideoForm = "movie" | "image" | "tiff" | "hdf5" | "labels" | "foreign";

type VideoTrait =
  /** It is taken from a folder. The others are often something else, or need converting. */
  | "scanned"
  /** sleap-io 0.9.5 has a reader for it. */
  | "readable"
  /** Browsers may play it, depending on the codec. */
  | "playable"
  /** A client of the Python original may send it to be tracked. */
  | "bridged"
  /** Its extension marks a video's name even within other text. */
  | "common"
  /** It is a bare stream of pictures, which need not record their times. */
  | "untimed"
  /** The boundaries of shards cannot be verified in it. */
  | "unsplittable";

/** Each type's extensions, with its form and its traits. */
const VIDEO_TYPES: Readonly<Record<string, readonly [VideoForm, ...VideoTrait[]]>> = {
  "mp4 mov mkv": ["movie", "scanned", "readable", "playable", "bridged", "common"],
  "avi": ["movie", "scanned", "readable", "bridged", "common"],
  "mj2": ["movie", "scanned", "readable", "bridged"],
  "seq": ["movie", "scanned", "readable", "unsplittable"],
  "m4v": ["movie", "scanned", "playable"],
  "webm": ["movie", "playable", "bridged"],
  "mpg mpeg wmv": ["movie"],
  "png jpg jpeg bmp": ["image", "readable"],
  "tif tiff": ["tiff", "readable", "unsplittable"],
  "h5 hdf5": ["hdf5", "readable", "unsplittable"],
  "slp": ["labels", "readable", "bridged", "common"],
  "3gp asf cine dav flv fmf m2ts mts mxf ogv ufmf": ["foreign"],
  "h264 h265 hevc mjpeg mjpg": ["foreign", "untimed"],
};

/** Returns the extensions that have any of these forms or traits, joined by `|`. */
export function videoExtensions(...wanted: readonly (VideoForm | VideoTrait)[]): string {
  return Object.entries(VIDEO_TYPES)
    .filter(([, facts]) => facts.some((fact) => wanted.includes(fact)))
    .flatMap(([extensions]) => extensions.split(" ")).join("|");
}

/** Returns a pattern for the names that end in one of those extensions, in either case. */
export function videoPattern(...wanted: readonly (VideoForm | VideoTrait)[]): RegExp {
  return new RegExp(`\\.(${videoExtensions(...wanted)})$`, "i");
}
