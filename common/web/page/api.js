// All that the page knows of the coordinator's API. A report has the answers in the page itself, in
// a script element of type application/json with the id "saved", before the other scripts:
// {"page":"/jobs/j42","answers":{PATH:ANSWER}}. PATH is relative to /api/v1 and has no query, except
// that there is one histogram for each `?what=…`. Tasks are only in their list.
'use strict';

const kAnswerTimeoutMs = 5000;
const saved = JSON.parse(document.getElementById('saved')?.textContent || 'null');

const answers = new Map();  // by URL: {etag, value, at}
const receivedAt = new WeakMap();
let token = '';             // in memory only: a reload asks for it again

class ApiError extends Error {
  constructor(status, message, retryAfterS) {
    super(message);
    this.status = status;  // 0: no answer
    this.retryAfterS = retryAfterS;
  }
}

function ApiUrl(path, query = {}) {
  const given = Object.entries(query).filter(([, value]) => value != null && value !== '');
  return '/api/v1' + path + (given.length ? '?' + new URLSearchParams(given) : '');
}

function ErrorText(body) {
  try {
    return JSON.parse(body).error.message;
  } catch {  // a proxy's page, for example
    return '';
  }
}

// Returns {status, fields, text}, where the status is 304 if `etag` is still right.
async function Send(url, etag) {
  const headers = {'Cache-Control': 'max-stale'};  // so that open pages can share answers
  if (etag) headers['If-None-Match'] = etag;
  if (token) headers.Authorization = 'Bearer ' + token;
  let response, text;
  try {
    const signal = AbortSignal.timeout(kAnswerTimeoutMs);
    response = await fetch(url, {headers, signal, cache: 'no-store', redirect: 'manual'});
    text = await response.text();  // here, because the connection can still break
  } catch {
    throw new ApiError(0, 'no answer');
  }
  if (response.type === 'opaqueredirect') {  // another coordinator leads, and has this page, too
    location.reload();
    throw new ApiError(0, 'another coordinator leads');
  }
  const {status, headers: fields} = response;
  if (response.ok || status === 304) return {status, fields, text};
  throw new ApiError(status, ErrorText(text) || `HTTP status ${status}`,
                     Number(fields.get('Retry-After')) || 0);
}

// `wait`: lets the coordinator answer only when something has changed, or after a second.
// `maxAgeMs`: an answer that is not older is used again. The coordinator may allow more: it draws the
// charts of a large job again only after a while.
async function Get(path, query = {}, {wait = false, maxAgeMs = 0} = {}) {
  if (saved) {
    const answer = saved.answers[path + (query.what ? '?what=' + query.what : '')];
    if (answer === undefined) throw new ApiError(404, 'this report does not contain it');
    return answer;
  }
  const url = ApiUrl(path, query);
  const known = answers.get(url);
  if (known && Date.now() < Math.max(known.at + maxAgeMs, known.until)) return known.value;
  const response = await Send(wait && known?.etag ? ApiUrl(path, {...query, wait: '1s'}) : url,
                              known?.etag);
  const unchanged = response.status === 304;
  const value = unchanged ? known.value : JSON.parse(response.text);
  const etag = unchanged ? known.etag : response.fields.get('ETag');
  if (!unchanged) receivedAt.set(value, Date.now());
  const validS = /max-age=(\d+)/.exec(response.fields.get('Cache-Control') || '')?.[1] || 0;
  answers.set(url, {etag, value, at: Date.now(), until: Date.now() + validS * 1000});
  return value;
}

// How old an answer is. One that has not changed keeps its first age.
function AgeSeconds(answer) {
  return receivedAt.has(answer) ? (Date.now() - receivedAt.get(answer)) / 1000 : 0;
}

// For panels that a page can do without: null if the coordinator refuses them.
function GetOptional(path, query, options) {
  return Get(path, query, options).catch(error => {
    if (error.status >= 400 && error.status < 500 && error.status !== 401) return null;
    throw error;
  });
}

async function SavedTask(id, task) {
  const {tasks} = await Get(JobPath(id, '/tasks'));
  const found = tasks.find(each => ShortTask(each.id) === task);
  if (!found) throw new ApiError(404, 'this report contains only failed and slow tasks');
  return found;
}

const JobPath = (id, rest = '') => `/jobs/${encodeURIComponent(id)}${rest}`;
const TaskPath = (id, task) => JobPath(id, '/tasks/' + encodeURIComponent(task));
const kSlow = {maxAgeMs: 5000};

const api = {
  cluster: () => GetOptional('/cluster', {}, {maxAgeMs: 900}),
  overview: () => Get('/overview'),
  version: () => Get('/version'),
  jobs: query => Get('/jobs', query),
  pipelines: query => Get('/pipelines', query),
  pipeline: id => GetOptional('/pipelines/' + encodeURIComponent(id)),
  job: id => Get(JobPath(id), {}, {wait: true}),
  tasks: (id, query) => Get(JobPath(id, '/tasks'), query),
  task: (id, task) => saved ? SavedTask(id, task) : Get(TaskPath(id, task)),
  timeline: (id, query) => GetOptional(JobPath(id, '/timeline'), query, kSlow),
  histogram: (id, what) => GetOptional(JobPath(id, '/histogram'), {what, buckets: 40}, kSlow),
  failures: id => GetOptional(JobPath(id, '/failures'), {}, kSlow),
  spec: id => Get(JobPath(id, '/spec'), {}, {maxAgeMs: 60000}),
  events: (id, query) => Get(JobPath(id, '/events'), query),
  workers: query => Get('/workers', query),

  // The part of an attempt's log from `offset` on, or its last 64 KiB: {text, next, dropped}.
  async log(id, task, attempt, offset) {
    if (saved) return {text: '', next: 0, dropped: 0};
    const query = offset == null ? {tail: 65536} : {offset};
    const response = await Send(ApiUrl(`${TaskPath(id, task)}/attempts/${attempt}/log`, query));
    return {
      text: response.text,
      next: Number(response.fields.get('X-MR-Next-Offset')),
      dropped: Number(response.fields.get('X-MR-Dropped-Bytes')),
    };
  },
};
