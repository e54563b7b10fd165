/** Users copy the clients, so those of the last release must understand today's responses. */
import { execFileSync } from 'node:child_process';
import { expect } from 'vitest';
import { fullCommit, ROOT } from '../../compat/builds.js';
import { LAST_COMMIT } from '../../compat/release-table.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { test } from '../../support/scene.js';
import { folder, run } from './client-processes.js';
import { agentHost } from './hosts.js';

ignoreStalls();

const python = (lead: string): string => `
import os, sys, threading
sys.path.insert(0, os.environ["COPIES"])
from tenure import Candidate, Lease
url, name, stop = os.environ["URL"], os.environ["NAME"], threading.Event()
def work(term):
    print("working in term", term.number, flush=True)
    stop.set()
${lead}
`;

test.concurrent.for([
  ['lease.sh', 'sh', `sh "$COPIES/lease.sh" "$URL" "$NAME" a sh -c 'echo working in term $TENURE_TERM'`],
  ['Lease', 'python3', python('with Lease(url, name, "a").acquire(stop) as term: work(term)')],
  ['Candidate', 'python3', python('Candidate(name, port=int(url.split(":")[2])).run(work, stop)')],
] as const)('%s leads and resigns', async ([, command, script], { scene }) => {
  const copies = folder(scene);
  for (const path of ['examples/http', 'clients/python/src']) {
    const input = execFileSync('git', ['archive', `${fullCommit(LAST_COMMIT)}:${path}`], { cwd: ROOT });
    execFileSync('tar', ['-x', '-C', copies], { input });
  }
  const { url } = await agentHost(scene);
  const client = run(scene, command, ['-c', script], { COPIES: copies, URL: url, NAME: scene.name });
  expect(await client.ended, client.output).toBe(0);
  expect(client.output).toContain('working in term 1\n');
  expect((await scene.item())?.reason).toEqual({ S: 'resigned' });
});
