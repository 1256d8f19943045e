/*
 * descriptors - whether the process can still open some, for libraries that abort when it cannot.
 */
#ifndef APM2_DESCRIPTORS_H
#define APM2_DESCRIPTORS_H

/* Opens `n` and closes them again. Another thread may take them afterwards. */
bool descriptors_are_free(unsigned n);

#endif
