export function firstSeedOf(date: Date): number;
