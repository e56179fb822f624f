import { assignTasks } from '#engine/groups/streams/sticky.ts';

/** Background job: decides which members of a large streams group run which tasks. */
export default assignTasks;

// The pool loads this with `require`. Node aborts if the process ends while `require` wraps a default export.
export { assignTasks as 'module.exports' };
