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

#endif
