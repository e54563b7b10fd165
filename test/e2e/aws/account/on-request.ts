/** A schedule that is half a year away, so that nothing runs during a rollback, or in a stack that was left behind. */
export const ON_REQUEST = `0 0 1 ${((new Date().getUTCMonth() + 6) % 12) + 1} *`;
