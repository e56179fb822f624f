import { tryPatterns } from '../patterns.ts';

/** Background job: matches names against clients' regular expressions. */
export default tryPatterns;

// The pool loads this with `require`. Node aborts if the process ends while `require` wraps a default export.
export { tryPatterns as 'module.exports' };
