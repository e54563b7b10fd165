/** The types of `programs.mjs`. */
export function generatedPrograms(): Promise<{ readonly path: string; readonly text: string }[]>;
