#include "my_job.hpp"

MR_JOB(MyJob);
