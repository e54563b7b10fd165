/** The types of `modules.mjs`. */
export const ENTRIES: readonly string[];
export function writeEsModules(compiled: string, dist: string): Promise<void>;
export function writeCommonJs(compiled: string, dist: string): Promise<void>;
