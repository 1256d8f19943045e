/* Banned calls, with what to use instead. The build includes this file everywhere. */
#ifndef APM2_BANNED_H
#define APM2_BANNED_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#undef alloca  /* <stdlib.h> makes it a macro */
#undef sprintf /* and so does <stdio.h>, for clang with _FORTIFY_SOURCE */
#pragma GCC poison strcpy strcat strncpy strncat sprintf vsprintf gets strtok atoi atol atoll alloca

#endif
