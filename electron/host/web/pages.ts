/** Pages that the browser mode serves beside the app: for errors, and for the login. */
import { escapeUTF8 as escaped } from 'entities/escape';
import { freshToken } from './security.ts';

/** A heading and a sentence. Needs no other file and no script. */
export const messagePage = (heading: string, message: string): string => `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>Ringmaster</title>
<style>
  :root { color-scheme: light dark; font: 16px/1.6 system-ui, sans-serif; }
  body { max-width: 36rem; margin: 20vh auto; padding: 0 1.5rem; }
  h1 { font-size: 1.4rem; }
</style>
<h1>${escaped(heading)}</h1>
<p>${escaped(message)}</p>
</html>
`;

/** The login page has no script, and sends its form to this server only. */
export const SIGN_IN_POLICY =
  "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'";

/** The login form. `message` is the reason why the last login failed; null at first. */
export const signInPage = (message: string | null): string => `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<!-- Without a referrer the browser would not name the form's origin. -->
<meta name="referrer" content="same-origin">
<title>Log in – Ringmaster</title>
<style>
  :root { color-scheme: light dark; font: 16px/1.5 system-ui, sans-serif; }
  body { max-width: 20rem; margin: 18vh auto; padding: 0 1.5rem; }
  h1 { font-size: 1.4rem; }
  label { display: block; margin: 1rem 0; }
  input, button { box-sizing: border-box; width: 100%; padding: 0.5rem 0.7rem; font: inherit; border-radius: 6px; }
  input { margin-top: 0.25rem; border: 1px solid #7f8998; }
  button { margin-top: 0.5rem; border: 0; background: #3451d1; color: #fff; font-weight: 600; cursor: pointer; }
</style>
<h1>Ringmaster</h1>
${message === null ? '' : `<p role="alert">${escaped(message)}</p>`}
<form method="post" action="/login">
  <label>Account <input name="account" autocomplete="username" autocapitalize="none" required autofocus></label>
  <label>Password <input name="password" type="password" autocomplete="current-password" required></label>
  <button>Log in</button>
</form>
</html>
`;

/** Read by renderer/shared/connection/transport.ts. */
const STORED_AS = 'ringmaster.key';

/**
 * The page behind a one-time address: it stores the session's key for the app's page, and opens that. A redirect would
 * carry the key in a URL, which browsers keep in their history. And a browser that comes from a file
 * (build/open-browser.ts) sends a SameSite=Strict cookie only after a page of this server has led it on.
 */
export function loginPage(key: string): { readonly html: string; readonly policy: string } {
  const nonce = freshToken();
  return {
    policy: `default-src 'none'; script-src 'nonce-${nonce}'; frame-ancestors 'none'; base-uri 'none'`,
    html: `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="color-scheme" content="dark light">
<title>Ringmaster</title>
<noscript>Ringmaster needs JavaScript, which is disabled in this browser.</noscript>
<script nonce="${nonce}">
localStorage.setItem('${STORED_AS}', '${key}');
location.replace('/');
</script>
</html>
`,
  };
}
