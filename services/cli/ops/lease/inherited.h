/*
 * inherited - the signal settings and descriptors that `lease hold` received from its caller.
 *
 * They are meant for the job. The watchers set them aside, and the job gets them back unchanged.
 */
#ifndef APM2_CLI_INHERITED_H
#define APM2_CLI_INHERITED_H

#include <signal.h>

struct inherited {
    sigset_t blocked;
    sigset_t ignored;
};

/* Blocks every signal, and fills closed standard descriptors, so that none of ours gets their
 * numbers. */
void inherited_set_aside(struct inherited *ret_inherited);

/* Between fork and exec. */
void inherited_restore(const struct inherited *inherited);

/* Neither blocked nor ignored by the caller. */
bool inherited_heeds(const struct inherited *inherited, int number);

/* Replaces the caller's descriptors, except standard error, by /dev/null. The other end of a pipe
 * then notices when the job closes it. */
void inherited_drop_descriptors(void);
void inherited_drop_stderr(void);

#endif
