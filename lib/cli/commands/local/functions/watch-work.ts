/** Bundles the work again whenever one of its files changes. */
import { statSync } from 'node:fs';
import { dirname } from 'node:path';
import type { BuildContext, BuildOptions, BuildResult, OutputFile, PluginBuild } from 'esbuild';
import { realClock, sleep } from '../../../../base/clock.js';
import { Latch } from '../../../../base/latch.js';
import { loadEsbuild } from '../../../../local/bundle-settings.js';
import { BadWork, badWork } from './bad-work.js';
import { buildOptionsOf, type Folders } from './bundles.js';
import type { ElectionSettings } from './flags.js';

const POLL_MS = 50;

/**
 * @param onChange gets the result of the first build, and each one that differs from the one before
 * @returns a function that stops watching
 */
export function watchWork(
  settings: ElectionSettings,
  folders: Folders,
  onChange: (built: OutputFile[] | BadWork) => void,
): () => void {
  const esbuild = loadEsbuild(settings.work);
  const stopped = new Latch();
  const optionsNow = () => buildOptionsOf('heartbeater', settings, folders);
  /** The user's own files, each with the time of its last change before the latest build. */
  let ownPaths = new Map<string, number>();
  const hasChanged = () => [...ownPaths].some(([path, before]) => changedAt(path) !== before);
  let context: BuildContext | undefined;
  let lastResult: string | undefined;

  async function start(options: BuildOptions): Promise<void> {
    const earlier = context;
    context = undefined;
    await earlier?.dispose();
    if (stopped.isSet) return;
    const setup = (build: PluginBuild) => {
      build.onStart(() => {
        for (const path of ownPaths.keys()) ownPaths.set(path, changedAt(path));
      });
      build.onEnd((result) => onEnd(options, result));
    };
    context = await esbuild.context({ ...options, metafile: true, plugins: [{ name: 'report', setup }] });
    await context.watch();
  }

  async function onEnd(used: BuildOptions, { errors, outputFiles = [], metafile }: BuildResult): Promise<void> {
    // A failed build lists no inputs, and may be waiting for a new file beside the one with the error.
    const blamed = errors.flatMap(({ location }) => (location ? [location.file, dirname(location.file)] : []));
    const paths = metafile ? Object.keys(metafile.inputs) : [...ownPaths.keys(), settings.work, ...blamed];
    const own = paths.filter((path) => !path.includes('node_modules'));
    ownPaths = new Map(own.map((path) => [path, ownPaths.get(path) ?? changedAt(path)]));
    // An editor may have truncated a file, and not yet written it. Another build follows.
    if (errors.length === 0 && hasChanged()) return;

    const built = errors.length > 0 ? await badWork(settings.work, errors) : outputFiles;
    const result = JSON.stringify([errors, outputFiles.map(({ hash }) => hash)]);
    if (stopped.isSet || result === lastResult) return;
    // A new import can call for other `mainFields`, and the options of a context are fixed.
    const options = errors.length > 0 ? used : optionsNow();
    if (options.mainFields !== used.mainFields) return void start(options).catch(fail);
    lastResult = result;
    onChange(built);
  }

  /** esbuild notices every change, but takes up to 2 s for a file that has not changed recently. */
  async function pollOwnPaths(): Promise<void> {
    for (; !stopped.isSet; await sleep(realClock, POLL_MS, stopped)) {
      // onEnd() reports the errors of a build. Any other means that esbuild's process has ended.
      if (hasChanged()) await context?.rebuild().catch((error) => error.errors ?? Promise.reject(error));
    }
  }

  function fail(error: Error): void {
    if (!stopped.isSet) onChange(new BadWork(`${settings.work} cannot be watched: ${error.message}`));
  }

  start(optionsNow()).then(pollOwnPaths).catch(fail);
  return () => {
    stopped.set();
    void esbuild.stop();
  };
}

function changedAt(path: string): number {
  try {
    return statSync(path).ctimeMs;
  } catch {
    return 0;
  }
}
