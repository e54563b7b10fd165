/** JSON with recurring names and some random ids, as in a Kubernetes pod. The log compresses it to about a fifth. */
import type { SeededRandom } from '../../../../lib/base/seeded-random.js';

const NAMES = ['checkout', 'search', 'billing', 'catalog', 'gateway', 'reports'];

export function documentOf(random: SeededRandom, bytes: number): string {
  const name = random.pick(NAMES);
  const hex = (words: number) => Array.from({ length: words }, () => (random.unit() * 2 ** 32).toString(16)).join('');
  let text = '';
  while (text.length < bytes) {
    text += JSON.stringify({
      name: `${name}-${hex(1)}`,
      image: `images.example/shop/${name}@sha256:${hex(8)}`,
      ports: [{ containerPort: 8080, protocol: 'TCP' }],
      resources: { limits: { cpu: random.pick(['250m', '500m', '1']), memory: random.pick(['256Mi', '1Gi']) } },
      readinessProbe: { httpGet: { path: '/health', port: 8080, scheme: 'HTTP' }, periodSeconds: 10 },
      terminationMessagePath: '/dev/termination-log',
      imagePullPolicy: 'IfNotPresent',
    });
  }
  return text.slice(0, bytes);
}
