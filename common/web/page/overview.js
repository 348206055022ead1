// The overview of the cluster.
'use strict';

const kHomePage = {
  title: () => 'overview',
  load: async () => {
    const [running, latest, cluster] = await Promise.all(
        [api.jobs({state: 'running', limit: 25}), api.jobs({group: 'pipeline', limit: 20}),
         api.cluster()]);
    return {running, latest, cluster};
  },
  view: ({running, latest, cluster}) => [
    h('h1', null, cluster?.cluster || 'Cluster'),
    (cluster?.alarms || []).map(alarm => h('p', {class: 'warning'}, '⚠ ', Tree(alarm))),
    h('p', null, `version ${cluster?.version} · started `, When(cluster?.started_at),
      cluster?.replicated && ` · member ${cluster.node} leads in term ${cluster.term}`,
      cluster?.throughput_bps > 0 && ' · ' + Rate(cluster.throughput_bps)),
    h('h2', null, 'Running jobs'), JobsTable(running.jobs),
    h('h2', null, 'Latest jobs'), JobsTable(latest.jobs.filter(job => job.state !== 'running')),
  ],
};
