/** How long DynamoDB takes to answer from within its Region. The figures are assumptions, not measurements. */
import type { SeededRandom } from '../../../lib/base/seeded-random.js';

/** A read takes 2 to 4 ms and a write 4 to 8 ms. One in 100 takes up to 50 ms longer, and one in 1,000 up to 200 ms. */
export function latencyMs(random: SeededRandom, isWrite: boolean): number {
  const rank = random.unit();
  const tailMs = rank < 0.001 ? random.between(50, 200) : rank < 0.01 ? random.between(10, 50) : 0;
  return (isWrite ? 2 : 1) * random.between(2, 4) + tailMs;
}
