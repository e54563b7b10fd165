/** The types of `programs.mjs`. */
import type { Plugin } from 'esbuild';

export function generatedPrograms(plugins?: Plugin[]): Promise<{ readonly path: string; readonly text: string }[]>;
