// Logs in, chooses the view and keeps it up to date.
import { setUpActivity, showActivity } from './activity.js';
import { Client, ReplyError, toBytes } from './client.js';
import { setUpConflicts } from './conflicts.js';
import { find } from './elements.js';
import { setUpKeys } from './keys.js';
import { showOverview } from './overview.js';
import { listIndexes, setUpQuery } from './query.js';

const REFRESH_MILLISECONDS = 2000;
const PATIENCE_MILLISECONDS = 5000;

const client = new Client();

// Kept by this page alone, to connect again.
let credentials = null;
let isLoggedIn = false;

async function logIn() {
  try {
    await client.ask(...credentials ? ['AUTH', ...credentials] : ['PING']);
    isLoggedIn = true;
  } catch (error) {
    if (!(error instanceof ReplyError)) {
      throw error;
    }
    if (isLoggedIn && (credentials || error.message.startsWith('NOAUTH'))) {
      return endLogin();
    }
    // Any other error, LOADING for one, is told to those who are let in.
    isLoggedIn = !credentials && !error.message.startsWith('NOAUTH');
    find('login-error').textContent = credentials ? error.message : '';
    credentials = null;
  }
  if (isLoggedIn) {
    await Promise.allSettled([client.ask('CLIENT', 'SETNAME', 'console'), client.ask('CLIENT', 'NO-TOUCH', 'ON')]);
    find('query-link').hidden = !await listIndexes(client);
  }
  chooseView();
}

/** Only a new page is sure to have nothing of this user: no view, no input and no reply in flight. */
function endLogin() {
  document.body.hidden = true;
  location.reload();
}

function chooseView() {
  const view = [...find('views').children].find(link => link.hash === location.hash && !link.hidden)?.hash ?? '#overview';
  for (const link of find('views').children) {
    link.ariaCurrent = link.hash === view;
    find(`${link.hash.slice(1)}-view`).hidden = !isLoggedIn || link.hash !== view;
  }
  find('views').hidden = find('identity').hidden = !isLoggedIn;
  find('login').hidden = isLoggedIn;
  find('logout').hidden = !credentials;
  if (!isLoggedIn) {
    find('login').password.focus();
  } else if (view === '#keys' && !find('found').hasChildNodes()) {
    find('search').requestSubmit();
  } else if (view === '#indexes') {
    listIndexes(client);
  } else if (view === '#conflicts') {
    find('conflict-filter').requestSubmit();
  }
}

function showOutage() {
  Object.assign(find('outage'), { hidden: false, textContent: 'The node is not responding. Retrying…' });
}

async function refresh() {
  const patience = setTimeout(showOutage, PATIENCE_MILLISECONDS);
  try {
    if (!client.isOpen) {
      await client.connect();
      await logIn();
    }
    if (isLoggedIn && !document.hidden) {
      await Promise.all([showOverview(client), find('overview-view').hidden || showActivity(client)]);
    }
    find('outage').hidden = true;
  } catch {
    showOutage();
  }
  clearTimeout(patience);
}

find('login').onsubmit = event => {
  event.preventDefault();
  const { user, password } = event.target;
  credentials = [user.value, password.value].map(toBytes);
  password.value = '';
  logIn().then(refresh, showOutage);
};
find('logout').onclick = endLogin;
addEventListener('hashchange', chooseView);
setUpActivity(client);
setUpConflicts(client);
setUpKeys(client);
setUpQuery(client);
for (;;) {
  await refresh();
  await new Promise(resolve => setTimeout(resolve, REFRESH_MILLISECONDS));
}
