/** A leader's work that is written in CommonJS, and uses the package. */
const { isTenureError } = require('tenure');

exports.lead = async (leadership) => {
  try {
    leadership.assertHeld();
  } catch (error) {
    if (!isTenureError(error, 'LeadershipLost')) throw error;
  }
};
