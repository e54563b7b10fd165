/** The master's side of the search: it gives each live member one part, and merges their answers. */
import type { Cluster, Target } from 'tenure/cluster';

const TRIES = 5;
const TRY_MS = 2_000;

// #region search-coordinator
export async function search(cluster: Cluster, word: string): Promise<{ files: string[]; members: string[] }> {
  const targets = await cluster.discoverAll();
  if (targets.length === 0) throw new Error('No member is up.');

  async function ask(index: number, target: Target | undefined, triesLeft = TRIES): Promise<Answer> {
    if (target === undefined || triesLeft === 0) throw new Error(`No member has scanned part ${index}.`);
    const query = new URLSearchParams({ word, index: `${index}`, count: `${targets.length}` });
    try {
      return { id: target.member.id, files: await getFiles(`${target.member.address}/scan?${query}`) };
    } catch {
      target.failed();
      return ask(index, await cluster.discover(), triesLeft - 1); // another member takes this part
    }
  }

  const answers = await Promise.all(targets.map((target, index) => ask(index, target)));
  return { files: answers.flatMap(({ files }) => files).sort(), members: answers.map(({ id }) => id) };
}
// #endregion

interface Answer {
  /** The member that has scanned the part. */
  readonly id: string;
  readonly files: readonly string[];
}

async function getFiles(url: string): Promise<string[]> {
  const response = await fetch(url, { signal: AbortSignal.timeout(TRY_MS) });
  if (!response.ok) throw new Error(`The status is ${response.status}.`);
  return (await response.json()) as string[];
}
