/** The cron library. The build replaces this module with one that contains it, and evaluates it at the first call. */
import { Cron, CronPattern } from 'croner';

export const loadCroner = (): { Cron: typeof Cron; CronPattern: typeof CronPattern } => ({ Cron, CronPattern });
