// Improves pages that also work without it: passkeys, buttons that copy or show a secret, times in the reader's zone, links
// that keep their fragment, a menu that closes, and forms that are sent only once. It finds its work by attributes, which
// the macros in parts.html write. What needs a script is hidden until now.

const each = (selector, use) => document.querySelectorAll(selector).forEach(use);

// --- passkeys: <form data-passkey="get|create" data-options="…json…"> ---

const decode = text => Uint8Array.from(atob(text.replace(/-/g, '+').replace(/_/g, '/')), char => char.charCodeAt(0));
const encode = bytes => btoa(String.fromCharCode(...new Uint8Array(bytes)))
  .replace(/\+/g, '-').replace(/\//g, '_').replace(/=+$/, '');

/** The options with bytes instead of base64url. */
function readOptions(form) {
  const options = JSON.parse(form.dataset.options);
  const publicKey = options.publicKey ?? options;
  publicKey.challenge = decode(publicKey.challenge);
  if (publicKey.user) publicKey.user.id = decode(publicKey.user.id);
  const known = [...(publicKey.allowCredentials ?? []), ...(publicKey.excludeCredentials ?? [])];
  known.forEach(credential => { credential.id = decode(credential.id); });
  return publicKey;
}

/** What `read` returns, or nothing if it fails. Password managers answer with objects that lack parts. */
function optional(read) {
  try {
    return read() ?? undefined;
  } catch {
    return undefined;
  }
}

/** The JSON form of a credential (WebAuthn 3, section 5.1.8), which not all browsers and password managers write. */
function toJson(credential, isNew) {
  const from = credential.response;
  const response = { clientDataJSON: encode(from.clientDataJSON) };
  if (isNew) {
    response.attestationObject = encode(from.attestationObject);
    // the server needs only that; during an upgrade, older nodes read these
    response.authenticatorData = optional(() => encode(from.getAuthenticatorData()));
    response.publicKey = optional(() => encode(from.getPublicKey()));
    response.publicKeyAlgorithm = optional(() => from.getPublicKeyAlgorithm());
    response.transports = optional(() => from.getTransports());
  } else {
    response.authenticatorData = encode(from.authenticatorData);
    response.signature = encode(from.signature);
    response.userHandle = optional(() => encode(from.userHandle)) || undefined;
  }
  const id = optional(() => encode(credential.rawId)) || credential.id;
  return JSON.stringify({ id, rawId: id, type: 'public-key', clientExtensionResults: {}, response });
}

// half of limits::FACTOR_CHALLENGE_LIFETIME
const CHALLENGE_FRESH_MS = 30 * 60000;
let challengedAt = Date.now();

/** Whether the form has no challenge, or one that may expire before a person has answered it. */
const needsChallenge = form => form.dataset.passkey === 'get'
  && (!form.dataset.options || Date.now() - challengedAt > CHALLENGE_FRESH_MS);

async function renewChallenge(form) {
  const { state, options } = await (await fetch('/login/passkey')).json();
  form.elements.namedItem('state').value = state;
  form.dataset.options = JSON.stringify(options);
  challengedAt = Date.now();
}

/** Asks the browser for a passkey, and submits the form with it. */
async function usePasskey(form, request) {
  // if this fails, the old challenge may still be valid
  if (needsChallenge(form)) await renewChallenge(form).catch(() => {});
  const state = form.elements.namedItem('state').value;
  const credential = await navigator.credentials[form.dataset.passkey]({ publicKey: readOptions(form), ...request });
  form.elements.namedItem('state').value = state;
  form.elements.namedItem('response').value = toJson(credential, form.dataset.passkey === 'create');
  if (form.dataset.include) each(`${form.dataset.include}:checked`, ({ name, value }) => addField(form, name, value));
  beginSending(form.querySelector('button[type=submit]'));
  form.submit();
}

function addField(form, name, value) {
  form.append(Object.assign(document.createElement('input'), { type: 'hidden', name, value }));
}

// the browser handles one request at a time, and autofill waits until a person chooses a passkey
let autofill = new AbortController();
let isAsking = false;

async function offerAutofill(form) {
  if (!form.dataset.autofill || !await PublicKeyCredential.isConditionalMediationAvailable?.() || isAsking) return;
  autofill.abort();
  autofill = new AbortController();
  // a refusal needs no message, because the user has not pressed a button
  usePasskey(form, { mediation: 'conditional', signal: autofill.signal }).catch(() => {});
}

if (window.PublicKeyCredential) {
  // other buttons that lead to a passkey
  each('[data-needs-passkeys]', element => { element.hidden = false; });
  each('[data-without-passkeys]', element => { element.hidden = true; });
  each('form[data-offers-passkey]', async form => {
    const canCreate = await PublicKeyCredential.isUserVerifyingPlatformAuthenticatorAvailable?.();
    if (canCreate) addField(form, 'creates_passkeys', 'yes');
  });
  each('form[data-passkey]', form => {
    const message = form.querySelector('.message[hidden]');
    const failed = message.textContent;
    form.hidden = false;
    form.addEventListener('submit', event => {
      event.preventDefault();
      if (isAsking || sendingTimer) return;
      autofill.abort();
      isAsking = true;
      message.hidden = true;
      usePasskey(form).finally(() => { isAsking = false; }).catch(error => {
        message.textContent = error.name === 'InvalidStateError' ? message.dataset.known : failed;
        message.hidden = false;
        offerAutofill(form);
      });
    });
    offerAutofill(form);
    // timers stand still while a device sleeps
    const renewAutofill = () => { if (!document.hidden && needsChallenge(form)) offerAutofill(form); };
    setInterval(renewAutofill, 60000);
    ['visibilitychange', 'focusin'].forEach(name => document.addEventListener(name, renewAutofill));
  });
}

// --- buttons: <button data-copy="#text" data-copied="…">, <button data-show="#password"> ---

// browsers offer the clipboard on https and on localhost
if (navigator.clipboard) {
  each('[data-copy]', button => {
    const [source, label] = [document.querySelector(button.dataset.copy), button.textContent];
    button.hidden = false;
    button.addEventListener('click', () => navigator.clipboard.writeText(source.innerText.trim()).then(() => {
      button.textContent = button.dataset.copied;
      setTimeout(() => { button.textContent = label; }, 2000);
    }, () => getSelection().selectAllChildren(source)));
  });
}

each('[data-show]', button => {
  const field = document.querySelector(button.dataset.show);
  const show = isVisible => {
    field.type = isVisible ? 'text' : 'password';
    button.setAttribute('aria-pressed', isVisible);
  };
  button.hidden = false;
  button.addEventListener('click', () => show(field.type === 'password'));
  // the field keeps the focus, and a phone keeps its keyboard
  button.addEventListener('mousedown', event => event.preventDefault());
  // browsers remember what is typed into a text field
  field.form?.addEventListener('submit', () => show(false));
});

// --- the menu of the person: <details class="person"> ---

each('details.person', menu => {
  const closeIfOutside = event => { if (!menu.contains(event.target)) menu.open = false; };
  document.addEventListener('pointerdown', closeIfOutside);
  document.addEventListener('focusin', closeIfOutside);
  document.addEventListener('keydown', event => {
    if (event.key !== 'Escape' || !menu.open) return;
    menu.open = false;
    menu.querySelector('summary').focus();
  });
  addEventListener('pagehide', () => { menu.open = false; });
});

// --- the language switch: <details class="languages"> ---

each('.languages', list => {
  list.addEventListener('toggle', () => { if (list.open) list.scrollIntoView({ block: 'nearest' }); });
  // browsers keep the part after # over the redirect back to this page
  list.addEventListener('submit', ({ target }) => { target.action = `/language${location.hash}`; });
});

// --- times: <time datetime="…"> ---

// the English texts write the day before the month
const { lang } = document.documentElement;
const locale = lang === 'en' ? 'en-GB' : lang;
// the texts of all languages have the digits 0 to 9
const clock = new Intl.DateTimeFormat(locale, {
  year: 'numeric', month: 'short', day: 'numeric', hour: '2-digit', minute: '2-digit', timeZoneName: 'short', numberingSystem: 'latn',
});
// the admin console has one time zone for everyone
each('body:not(.admin) time[datetime]', time => {
  const local = clock.format(new Date(time.dateTime));
  if (time.textContent.includes('UTC')) time.textContent = local;
  else time.title = local;
});

// --- the sign-in page: <input name="next">, <a href="…?next=…"> ---

// the server drops a longer link (limits::LINK_BYTES_MAX), and one with a backslash
const LINK_BYTES_MAX = 8000;
const fragment = location.hash.replaceAll('\\', '%5C');

/** The page after the sign-in, with the fragment. The steps of a sign-in have none. */
function withFragment(next) {
  const isKept = !next.includes('#') && !/^\/o?auth\//.test(next) && (next + fragment).length <= LINK_BYTES_MAX;
  return isKept ? next + fragment : next;
}

// browsers send the part after # to no server, but keep it over the redirect to this page
if (location.pathname === '/login' && fragment && fragment !== '#content') {
  each('input[name=next]', field => { field.value = withFragment(field.value); });
  each('a[href*="?next="]', link => {
    const url = new URL(link.href);
    url.searchParams.set('next', withFragment(url.searchParams.get('next')));
    link.href = url;
  });
}

// --- "Can't sign in?" keeps what was typed: <a data-keeps-login="#field">, <form data-takes-login> ---

// not in the link: logs would get the address, or a password in the wrong field. Browsers may forbid the storage
each('[data-keeps-login]', link => link.addEventListener('click', () => {
  optional(() => sessionStorage.setItem('login', document.querySelector(link.dataset.keepsLogin).value));
}));

each('[data-takes-login] input[name=email]', field => optional(() => {
  field.value ||= sessionStorage.getItem('login') ?? '';
  sessionStorage.removeItem('login');
}));

// --- the page that waits for a mail: <section data-waits-at="/code"> ---

// the person may have opened the link elsewhere. Only then the page is replaced, so that no typed code is lost
each('[data-waits-at]', ({ dataset: { waitsAt } }) => addEventListener('focus', async () => {
  const html = await fetch(waitsAt).then(response => response.text(), () => '');
  if (new DOMParser().parseFromString(html, 'text/html').querySelector('[data-done]')) location.replace(waitsAt);
}));

// --- forms: a form is sent once, and its button shows that it works ---

// the server answers within this time. A page that is still there was stopped, or got a file
const SENDING_MS = 30000;
let sendingTimer = null;

/** Marks the button as busy, and holds back all forms. A disabled button would lose the focus and its value. */
function beginSending(button) {
  button?.setAttribute('aria-busy', 'true');
  clearTimeout(sendingTimer);
  sendingTimer = setTimeout(endSending, SENDING_MS);
}

function endSending() {
  each('[aria-busy]', button => button.removeAttribute('aria-busy'));
  clearTimeout(sendingTimer);
  sendingTimer = null;
}

// the first answer may replace the cookies: a second request with the old ones would sign the person out
document.addEventListener('submit', event => {
  // the forms of passkeys are sent later, by the script above
  if (event.defaultPrevented) return;
  if (sendingTimer) event.preventDefault();
  else beginSending(event.submitter);
});
// after "back", the browser shows the page from its memory
addEventListener('pageshow', event => { if (event.persisted) endSending(); });

// "back" may also load the page anew. A form keeps the stamp that it was sent with, so that the server knows a repetition
const isBack = performance.getEntriesByType('navigation')[0]?.type === 'back_forward';
const accountOf = stamp => stamp.split('.')[0];
each('input[name=sojourn_stamp][value*="."]', field => {
  const key = `stamp ${field.form.getAttribute('action')}`;
  const sent = optional(() => sessionStorage.getItem(key));
  if (isBack && sent && accountOf(sent) === accountOf(field.value)) field.value = sent;
  field.form.addEventListener('submit', () => optional(() => sessionStorage.setItem(key, field.value)));
});

// an answer for an app needs no click: <form data-send>
each('form[data-send]', form => form.querySelector('button').click());
