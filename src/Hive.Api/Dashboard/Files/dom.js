// Elements are made by code and texts are set as texts, so that nothing from the cluster is ever read as HTML.

/** Makes an element: properties by name, then children, which may be elements, texts or nothing. */
export function make(tag, properties = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(properties)) {
    if (name in element) element[name] = value;
    else element.setAttribute(name, value);
  }
  element.append(...children.flat(Infinity).filter(child => child !== undefined && child !== null && child !== false));
  return element;
}

/** The colour class for a status text, whatever kind it comes from. */
export function mood(text) {
  if (/^(Running|Ready|Active|Bound|Complete|Completed|Succeeded|Available|True|Normal|leader|follower)$/.test(text)) return 'good';
  if (/Err|BackOff|Failed|NotReady|Lost|Evicted|OOM|Invalid|Unknown|Warning|not answering|no leader|stalled/.test(text)) return 'bad';
  if (/Pending|Creating|Terminating|Initializing|Init:|Released|Disabled|learner/.test(text)) return 'wait';
  return '';
}

let hiding;

/** Tells the person something for a few seconds. */
export function notice(text) {
  const place = document.getElementById('notice');
  place.textContent = text;
  place.hidden = false;
  clearTimeout(hiding);
  hiding = setTimeout(() => { place.hidden = true; }, 6000);
}
