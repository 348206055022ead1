#include "my_job.hpp"

MR_JOB(Start);
MR_JOB(Initial);
MR_JOB(Round);
