/** Runs a short program with tenure.py. */
import type { Scene } from '../../support/scene.js';
import { file, run } from './client-processes.js';
import { agentHost } from './hosts.js';

export const agent = (scene: Scene) => agentHost(scene, { locks: ['orders'] });

/** `spy(see)` is a signer, so the client takes the API for a function. It calls `see(route, headers, body)`. */
const PRELUDE = `
import json, os, sys, threading, time
from tenure import *
api, name = sys.argv[1:]
lock = lambda key=name, **options: Lock(api, "orders", key=key, **options)
def spy(see):
    def sign(method, url, headers, body):
        see(url.split("/")[-1], headers, json.loads(body))
        return headers
    return sign`;

export async function python(scene: Scene, api: string, program: string, env = {}) {
  const args = ['-c', `${PRELUDE}\n${program}`, api, scene.name];
  const started = run(scene, 'python3', args, { PYTHONPATH: file('.'), ...env });
  await started.ended;
  return started;
}
