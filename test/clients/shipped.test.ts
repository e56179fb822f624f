/** The forms in which Millrace runs without a Node of the user. One process tests them, so that each is built once. */
import './shipped/single-file.ts';
import './shipped/image.ts';
import './shipped/debian-package.ts';
import './shipped/kubernetes.ts';
