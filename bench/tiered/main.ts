/** `npm run bench:tiered`: what uploading to the tier costs producers, and how fast old records are read from it. */
import { runParts } from '../steps.ts';
import { measureReading } from './reading.ts';
import { measureUpload } from './upload.ts';

await runParts({ 'tiered-produce': measureUpload, 'tiered-read': measureReading }, ['--rounds', '5', '--seconds', '3']);
