/*
 * faults - what goes wrong during a run, and what operators change meanwhile.
 */
#ifndef APM2_WHOLE_FAULTS_H
#define APM2_WHOLE_FAULTS_H

#define CHANGE_ADD_VALIDATOR "add a validator"
#define CHANGE_REPLACE_VALIDATOR "replace a validator"
#define CHANGE_LOSE_VALIDATORS "lose validators for good"

/* These add what the seed draws to the script. A fault may hit a validator that a change adds. */
void governance_draw(void);
void faults_draw(void);

/* Strikes with the faults and lies of the script, and returns when the last one has ended. */
void faults_run(void);
void faults_cut_all_power(void);

/* A job that makes the script's changes, one after the other, and ends after the last. */
void *governance_main(void *unused);

/* Makes the namespace of the observations joint, or gives the admin its root there back. */
void governance_hand_over(bool to_t0);

#endif
