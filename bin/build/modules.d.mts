/** The types of `modules.mjs`. */
export const ENTRIES: readonly string[];
export function completeEsModules(dist: string): Promise<void>;
export function writeCommonJs(dist: string): Promise<void>;
