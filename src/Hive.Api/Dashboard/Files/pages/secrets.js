// Shows and sets the values of a Secret. A value is in the page only while its dialog is open.
import { make } from '../dom.js';
import { ask, button, openDialog, soft } from '../parts.js';

/** @type {(key: string, encoded: string) => HTMLElement} */
export const showButton = (key, encoded) => button('Show', async () => { openDialog(key, contentOf(encoded)); });

/** @param {string} encoded */
function contentOf(encoded) {
  const bytes = Uint8Array.from(atob(encoded), letter => letter.charCodeAt(0));
  const text = new TextDecoder().decode(bytes);
  const isBinary = text.includes('\ufffd') || bytes.includes(0);
  return isBinary ? [soft('The value is binary, so this is its Base64.'), make('pre', {}, encoded)] : [make('pre', {}, text)];
}

/**
 * Asks for a key and its value. Returns the merge patch, or null if the user cancels.
 * @param {any} secret
 */
export async function askForValue(secret) {
  const keys = Object.keys(secret.data ?? {});
  const key = make('input', { ariaLabel: 'Key', value: keys.length === 1 ? keys[0] : '', autocomplete: 'off' });
  const value = make('textarea', { className: 'value', ariaLabel: 'Value', rows: 4, autocomplete: 'off', spellcheck: false });
  const isOfCompose = Boolean(secret.metadata.labels?.['compose.hive.io/project']);
  const content = [
    make('label', { className: 'row' }, 'Key', key),
    make('label', {}, 'Value', value),
    soft('The other keys stay. A running container keeps its variables until you restart its workload.'),
    isOfCompose && make('p', { className: 'wait' }, 'This Secret comes from a Compose file, whose next apply overwrites the value.'),
  ];
  const check = () => {
    if (!/^[\w.-]+$/.test(key.value)) return 'A key has only letters, digits, "-", "_" and ".".';
    return value.value ? '' : 'The value is empty.';
  };
  const isWanted = await ask(`Set a value of ${secret.metadata.name}`, content, 'Set it', 'primary', check);
  return isWanted ? { stringData: { [key.value]: value.value } } : null;
}
