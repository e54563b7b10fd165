/** The types of `install.mjs`, which must be JavaScript because it runs before TypeScript is installed. */
export function nodeVersionError(root: string, version?: string): string | undefined;
export function whatIsMissing(root: string): string | undefined;
export function ensureInstalled(root: string, options?: { say?: (line: string) => void }): Promise<boolean>;
