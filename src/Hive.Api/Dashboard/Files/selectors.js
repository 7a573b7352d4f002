// Label selectors.

/**
 * A selector in the form of the parameter labelSelector.
 * @param {{ matchLabels?: Record<string, string>, matchExpressions?: { key: string, operator: string, values?: string[] }[] }} selector
 */
export function selectorText({ matchLabels = {}, matchExpressions = [] }) {
  const expressions = matchExpressions.map(({ key, operator, values = [] }) =>
    operator === 'Exists' ? key : operator === 'DoesNotExist' ? `!${key}` : `${key} ${operator.toLowerCase()} (${values.join(',')})`);
  return [...Object.entries(matchLabels).map(([key, value]) => `${key}=${value}`), ...expressions].join(',');
}

/**
 * The query for the pods that belong to an object. Null if its kind has none.
 * @param {string} kind
 * @param {any} value
 * @returns {Record<string, string> | null}
 */
export function podQuery(kind, { metadata, spec = {} }) {
  if (kind === 'Pod') return { fieldSelector: `metadata.name=${metadata.name}` };
  if (kind === 'Node') return { fieldSelector: `spec.nodeName=${metadata.name}` };
  if (kind === 'NetworkPolicy') return { labelSelector: selectorText(spec.podSelector ?? {}) };
  const isPlain = kind === 'Service' || kind === 'ReplicationController';
  const labelSelector = selectorText(isPlain ? { matchLabels: spec.selector } : spec.selector ?? {});
  return labelSelector ? { labelSelector } : null;
}
