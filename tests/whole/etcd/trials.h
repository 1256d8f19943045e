/*
 * trials - what a gateway has to do in a healthy cluster, after all other clients have ended.
 */
#ifndef APM2_WHOLE_ETCD_TRIALS_H
#define APM2_WHOLE_ETCD_TRIALS_H

void try_gateways(void);

#endif
