/*
 * faults - what goes wrong during a run, and what operators change meanwhile.
 */
#ifndef APM2_WHOLE_FAULTS_H
#define APM2_WHOLE_FAULTS_H

/* Strikes with the faults that this seed draws, and returns when the last one has ended. */
void faults_run(void);
void faults_cut_all_power(void);

/* A job that makes some approved changes, one after the other, and ends after the last. */
void *governance_main(void *unused);

/* Makes the namespace of the observations joint, or gives the admin its root there back. */
void governance_hand_over(bool to_t0);

#endif
