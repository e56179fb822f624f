/** The client id of a test's helpers, such as `broker.read`. No rule applies to it, so a test can check its results. */
export const helperClientId = 'millrace-test';
