/** `npm run bench:backup`: backs up 1 GB (`--max-gb`). A plain copy of the same log files serves as the sink. */
import { runParts } from '../steps.ts';
import { measureBackup } from './speed.ts';

await runParts(
  {
    'backup-directory': (options, progress) => measureBackup('directory', options, progress),
    'backup-s3': (options, progress) => measureBackup('s3', options, progress),
  },
  ['--rounds', '3'],
);
