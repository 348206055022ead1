// The page of one worker.
'use strict';

const kWorkerPage = {
  title: (data, {id}) => id,
  load: ({id}) => api.worker(id),
  view: worker => [
    h('h1', null, worker.name, ' ', JsonLink('/workers/' + encodeURIComponent(worker.name),
                                             'the worker')),
    h('p', null, State(worker.state), worker.note && ': ' + worker.note),
    h('p', null, Command('mrsubmit drain ' + ShellWord(worker.name))), Tree(worker),
  ],
};
