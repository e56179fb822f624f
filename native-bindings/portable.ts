/**
 * Portable mode avoids Linux-only features: native code, ports shared between threads, /proc and abstract sockets. It
 * is the default on other platforms. MILLRACE_PORTABLE=1 enables it on Linux, which is how it is tested.
 */
export const isPortable = (process.env.MILLRACE_PORTABLE || (process.platform === 'linux' ? '0' : '1')) !== '0';
