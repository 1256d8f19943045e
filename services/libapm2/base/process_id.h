/*
 * process_id - getpid without a system call. Nearly every public function asks for the id, to
 * notice that its handle was inherited through a fork.
 */
#ifndef APM2_PROCESS_ID_H
#define APM2_PROCESS_ID_H

#include <sys/types.h>

pid_t process_id(void);

#endif
