// The page of the coordinator itself: its version, and the members of its replicated log.
'use strict';

/**
 * @param {object} cluster
 * @returns {Content}
 */
function MembersPanel(cluster) {
  const role = member => {
    if (!member.answers) return Badge('✗ silent', 'bad');
    return member.leads ? Badge('★ leader', 'good') : Badge('● follower', 'info');
  };
  const rows = cluster.members.map(member => ({key: member.node, cells: [
    `member ${member.node}`, role(member), member.endpoint, member.http, member.protocol,
    Count(Math.max(0, cluster.commit_index - member.match_index)),
  ]}));
  return Panel('members', 'Members', null,
               Table([['member', 'main'], ['role'], ['address'], ['page'], ['protocol'],
                      ['entries behind', 'number']], rows));
}

const kConfigPage = {
  title: () => 'config',
  load: async () => {
    const [version, cluster] = await Promise.all([api.version(), api.cluster()]);
    return {version, cluster};
  },
  view: ({version, cluster}) => [
    PageHeader({title: 'Config'}),
    cluster?.alarms.map(alarm => Notice('bad', 'Alarm', alarm)),
    Grid(
      cluster && Panel('coordinator', 'Coordinator', JsonLink('/cluster', 'the cluster'), Facts([
        ['Cluster', cluster.cluster], ['Page', cluster.http], ['Started', When(cluster.started_at)],
        ['Replication', cluster.replicated
            ? `${Counted(cluster.members.length, 'member')}; member ${cluster.leader} leads`
            : 'none: this is the only coordinator'],
        ['Term', Count(cluster.term)], ['Committed log entries', Count(cluster.commit_index)],
        ['Applied log entries', Count(cluster.applied_index)],
      ])),
      Panel('version', 'Version', JsonLink('/version', 'the version'), Facts([
        ['Millrace', version.version], ['Revision', version.revision],
        ['Protocol', cluster?.protocol], ['Plugin ABI', Tree(version.abi)],
        ['HTTP API', Link('/api/v1', 'version ' + version.api)],
        ['Metrics', Link('/metrics', '/metrics')],
      ]))),
    cluster?.members.length > 0 && MembersPanel(cluster),
  ],
};
