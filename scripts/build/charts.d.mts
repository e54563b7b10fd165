/** The types of `charts.mjs`. */
export function writeCharts(dist: string): Promise<void>;
