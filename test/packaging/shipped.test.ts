/** The distributions that need no installed Node. They share one test process, so that each is built only once. */
import './shipped/single-file.ts';
import './shipped/image.ts';
import './shipped/debian-package.ts';
import './shipped/kubernetes.ts';
import './shipped/secured-chart.ts';
