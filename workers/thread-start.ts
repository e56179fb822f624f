/** Every worker thread loads this module first: resident threads import it, and pools preload it. */
import { collectAfterGrowth } from '#engine/io/collect-when-idle.ts';

collectAfterGrowth();
