/**
 * The only file that imports werift. A bundle puts werift's code into a chunk that is named after
 * this file, which is how `guard.ts` recognizes it there.
 */

export { RTCPeerConnection } from "werift";
