// The pages of pipelines.
'use strict';

function PipelineOf(job) { return job.labels?.['mr.pipeline']; }

// Leads to all jobs of the job's pipeline. A report has no list of jobs.
function PipelineLink(job, text = job.labels?.['mr.pipeline-name']) {
  if (!PipelineOf(job)) return null;
  return saved ? text : Link(RouteHref('/jobs', {label: 'mr.pipeline=' + PipelineOf(job)}), text,
                             {title: PipelineOf(job)});
}

const kPipelinesPage = null;
const kPipelinePage = null;
