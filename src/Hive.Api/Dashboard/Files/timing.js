// Work that repeats until a page is left.

/**
 * @param {number} milliseconds
 * @param {AbortSignal} signal
 * @returns {Promise<void>}
 */
export const pause = (milliseconds, signal) => new Promise(resolve => {
  const end = () => { clearTimeout(timer); signal.removeEventListener('abort', end); resolve(); };
  const timer = setTimeout(end, signal.aborted ? 0 : milliseconds);
  signal.addEventListener('abort', end);
});

/**
 * Slow work is repeated less often, so that open pages do not load a large cluster. A hidden page does not ask.
 * @param {number} milliseconds
 * @param {AbortSignal} signal
 * @param {() => Promise<unknown>} work
 * @param {(problem: any) => void} failed
 */
export async function repeat(milliseconds, signal, work, failed) {
  for (let isFirst = true; !signal.aborted; isFirst = false) {
    const begun = performance.now();
    if (isFirst || !document.hidden) await work().catch(problem => signal.aborted || failed(problem));
    await pause(Math.min(3 * milliseconds, Math.max(milliseconds, 4 * (performance.now() - begun))), signal);
  }
}

/**
 * Returns a function whose calls within a time become one.
 * @param {number} milliseconds
 * @param {AbortSignal} signal
 * @param {() => void} work
 */
export function throttled(milliseconds, signal, work) {
  let isPlanned = false;
  return () => {
    if (isPlanned) return;
    isPlanned = true;
    setTimeout(() => {
      isPlanned = false;
      if (!signal.aborted) work();
    }, milliseconds);
  };
}
