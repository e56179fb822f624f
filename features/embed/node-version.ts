/**
 * Loaded before the rest of the package, so that an old Node release gets a clear message instead of a syntax error.
 */

import { nodeComplaint } from '#bin/node-complaint.js';
import manifest from '#package.json' with { type: 'json' };

const complaint = nodeComplaint(manifest.engines.node);
if (complaint !== undefined) throw new Error(`millrace: ${complaint}`);
