// Logs a person in at the cluster's OpenID Connect provider, by the code flow with PKCE. The page keeps no refresh token.
import { ApiError, session } from './api.js';

const PATH = '/hive/v1/login';
const REDIRECT = `${location.origin}/ui/`;

/** @typedef {{ issuer: string, authorization: string, clientId: string, scope: string, parameters?: Record<string, string> }} Provider */

/** @param {Uint8Array} bytes */
const encode = bytes => btoa(String.fromCharCode(...bytes)).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');

const randomText = () => encode(crypto.getRandomValues(new Uint8Array(32)));

/**
 * Asks without a token, because the old one may have expired.
 * @param {RequestInit} request
 */
async function ask(request) {
  const answer = await fetch(PATH, request);
  const body = await answer.json();
  if (!answer.ok) throw new ApiError(answer.status, body.message);
  return body;
}

/** @returns {Promise<Provider | null>} Null if the cluster has none. */
export const findProvider = () => ask({}).catch(problem => problem.code === 404 ? null : Promise.reject(problem));

/**
 * Leaves this page for that of the provider.
 * @param {Provider} provider
 */
export async function beginLogin(provider) {
  const begun = { state: randomText(), verifier: randomText(), hash: location.hash };
  sessionStorage.setItem('login', JSON.stringify(begun));
  const challenge = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(begun.verifier));
  const link = new URL(provider.authorization);
  const query = {
    response_type: 'code', client_id: provider.clientId, redirect_uri: REDIRECT, state: begun.state,
    scope: provider.scope.split(' ').filter(scope => scope !== 'offline_access').join(' '),
    code_challenge: encode(new Uint8Array(challenge)), code_challenge_method: 'S256',
  };
  for (const [name, value] of Object.entries(query)) link.searchParams.set(name, value);
  for (const [name, value] of Object.entries(provider.parameters ?? {})) {
    if (value) link.searchParams.set(name, value);
  }
  location.assign(link);
}

/** If the provider has just sent the person back, changes the code for a token, and returns to the page that was open. */
export async function finishLogin() {
  const query = new URLSearchParams(location.search);
  if (!query.has('state')) return;
  const begun = JSON.parse(sessionStorage.getItem('login') ?? '{}');
  sessionStorage.removeItem('login');
  history.replaceState(null, '', REDIRECT + (begun.hash ?? ''));
  if (query.get('state') !== begun.state) throw new ApiError(401, 'This login did not begin in this tab. Log in again.');
  if (!query.has('code')) throw new ApiError(401, `The provider refuses the login: ${query.get('error_description') ?? query.get('error')}`);
  const body = JSON.stringify({ code: query.get('code'), verifier: begun.verifier, redirect: REDIRECT });
  session.token = (await ask({ method: 'POST', body, headers: { 'Content-Type': 'application/json' } })).token;
}
