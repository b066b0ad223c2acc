/** Formats sizes, rates, counts and remaining times for display. */

import { formatDuration } from "../base/time.ts";

const UNITS = ["B", "kB", "MB", "GB", "TB"];

/** Formats bytes in powers of 1000, with at most one decimal: `1.2 MB`. */
export function formatBytes(bytes: number): string {
  let amount = bytes;
  let unit = 0;
  while (amount >= 999.5 && unit < UNITS.length - 1) {
    amount /= 1_000;
    unit++;
  }
  return `${unit === 0 || amount >= 99.5 ? Math.round(amount) : amount.toFixed(1)} ${UNITS[unit]}`;
}

/** Formats GPU memory, such as `24 GB`; `-` if there is none. */
export function formatMemory(megabytes: number): string {
  if (megabytes <= 0) return "-";
  // Rounded down, so that the printed amount selects this GPU in --min-gpu-memory.
  return megabytes < 1_000 ? `${megabytes} MB` : `${Math.floor(megabytes / 100) / 10} GB`;
}

/** Formats a loss with four significant digits, or in exponential notation below 0.001. */
export function formatLoss(loss: number | null | undefined): string {
  if (loss === null || loss === undefined) return "-";
  return loss !== 0 && Math.abs(loss) < 0.001 ? loss.toExponential(2) : loss.toPrecision(4);
}

/** Draws a progress bar of `width` characters. */
export function bar(done: number, max: number, width: number): string {
  const filled = Math.round(width * share(done, max));
  return "█".repeat(filled) + "░".repeat(Math.max(0, width - filled));
}

/** Returns `done / max`, clamped to between 0 and 1. A `max` of 0 counts as complete. */
export function share(done: number, max: number): number {
  return max <= 0 ? 1 : Math.min(1, Math.max(0, done / max));
}

/** Formats a share from 0 to 1, such as `98.9%`. Only none shows as 0%, and only all as 100%. */
export function formatShare(part: number): string {
  if (part > 0 && part < 0.001) return "under 0.1%";
  return `${Math.floor(1_000 * part) / 10}%`;
}

/** Formats a frame rate with at least three significant digits: `12.5 frames/s`. */
export function formatFrameRate(perSecond: number): string {
  const digits = perSecond >= 100 ? perSecond.toFixed(0) : perSecond.toPrecision(3);
  return `${digits} frames/s`;
}

/**
 * Estimates the remaining time from the average rate: `3.0s left`. Empty at the start and the end.
 */
export function formatEta(done: number, max: number, elapsedMs: number): string {
  if (done <= 0 || done >= max || elapsedMs <= 0) return "";
  return `${formatDuration(elapsedMs * (max - done) / done)} left`;
}

/** Formats an ordinal number: `1st`, `2nd`, `11th`. */
export function ordinal(place: number): string {
  const isTeen = place % 100 >= 11 && place % 100 <= 13;
  return `${place}${isTeen ? "th" : ["th", "st", "nd", "rd"][place % 10] ?? "th"}`;
}

/** Formats a count with its noun: `1 frame`, `3 frames`. */
export function count(amount: number, noun: string): string {
  return `${amount} ${noun}${amount === 1 ? "" : "s"}`;
}

/** Formats a distance in an image, such as `1.3 px`; `-` if it is unknown. */
export function formatPixels(pixels: number | null): string {
  return pixels === null ? "-" : `${pixels.toFixed(pixels < 1 ? 2 : 1)} px`;
}

/** Formats a rate from 0 to 1, such as `0.973`; `-` if it is unknown. */
export function formatRate(rate: number | null): string {
  return rate === null ? "-" : rate.toFixed(3);
}
