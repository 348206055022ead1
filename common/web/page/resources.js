// The resources that a job has used, as a panel of its page.
'use strict';

function JobResources() { return null; }
