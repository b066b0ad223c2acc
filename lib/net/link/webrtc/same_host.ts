/** The SDP attribute that marks both ends as being on one machine. Other stacks ignore it. */

const LINE = "a=x-sleap-rtc-near";

/** Inserts the attribute before the offer's first media section. */
export function withSameHostAttribute(sdp: string): string {
  return sdp.replace(/^m=/m, `${LINE}\r\nm=`);
}

/** Whether an offer has the attribute. */
export function hasSameHostAttribute(sdp: string): boolean {
  return sdp.split(/\r?\n/).includes(LINE);
}
