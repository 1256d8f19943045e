/* The system headers that most files use. The build parses them once for each large target. A file
 * still includes what it needs: clang-tidy reads it without this header. */
#ifndef APM2_PRECOMPILED_H
#define APM2_PRECOMPILED_H

#include <jansson.h>
#include <sodium.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#endif
