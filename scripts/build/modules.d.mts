/** The types of `modules.mjs`. */
export const ENTRIES: readonly string[];
export function writeModules(dist: string, options?: { readonly commonJs?: boolean }): Promise<void>;
