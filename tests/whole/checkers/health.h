/*
 * health - checks what nodes say of the cluster's health against what really happens.
 */
#ifndef APM2_WHOLE_HEALTH_H
#define APM2_WHOLE_HEALTH_H

#include "tests/whole/system/job.h"

/* In a run with the feature "maintenance", the faults of the script's last moment stay for so long,
 * and no other begins. */
constexpr uint64_t MAINTENANCE_US = 60 * SECOND;

/* A job that restarts one node after another in that time, whenever the node says that it can stop.
 * Its argument is the job of governance_main. */
void *maintenance_main(void *governance);

#endif
