// A worker, a scheduled command and a leader under PM2. Copy this file into your project, keep the apps that you need,
// and run `pm2 start ecosystem.config.cjs`. Deploy with `pm2 reload ecosystem.config.cjs`.
const table = process.env.TENURE_TABLE ?? 'tenure';
const common = {
  cwd: __dirname,
  env: {
    AWS_REGION: process.env.AWS_REGION ?? 'us-east-1',
    TENURE_TABLE: table,
    TENURE_WORK_TABLE: process.env.TENURE_WORK_TABLE ?? `${table}-work`, // where a new pool keeps its tasks
  },
  // Signal only the app's own process. By default, PM2 also signals the commands that it runs.
  treekill: false,
  restart_delay: 5_000,
};

const tenure = {
  ...common,
  script: 'node_modules/.bin/tenure',
  interpreter: 'none',
  // The time until SIGKILL, which is 1.6 s by default. It must exceed --timeout.
  kill_timeout: 11 * 60_000,
};

module.exports = {
  apps: [
    { ...tenure, name: 'videos', args: 'work shop/videos --timeout 10m -- ./convert.sh' },
    { ...tenure, name: 'report', args: 'run report --cron @hourly --timeout 10m --finish-on-shutdown -- ./report.sh' },
    // A leader needs one heartbeat period (3 s) and up to `drainMs` (25 s) to hand over.
    { ...common, name: 'billing', script: 'leader.mjs', kill_timeout: 30_000 },
  ],
};
