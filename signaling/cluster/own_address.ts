/** By which of this machine's addresses the other servers of a cluster are likely to reach it. */

const REDIS_PORT = 6379;

/**
 * The address from which this machine reaches the Redis at `url`.
 *
 * @throws {Error} Where it does not.
 */
export async function addressTowards(url: string): Promise<string> {
  const { hostname, port } = new URL(url);
  using connection = await Deno.connect({
    hostname: hostname.replace(/^\[|\]$/g, ""),
    port: port === "" ? REDIS_PORT : Number(port),
  });
  return connection.localAddr.hostname;
}
