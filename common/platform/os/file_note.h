/*
 * file_note - a small struct that a process leaves for its successor on the same machine.
 *
 * For figures that only inform. A note is written in place and never synced.
 * A checksum makes a torn or foreign file read as none.
 */
#ifndef APM2_FILE_NOTE_H
#define APM2_FILE_NOTE_H

#include <stddef.h>

/* Best effort. */
void file_note_write(const char *path, const void *note, size_t size);

/* The same on a thread, for an event loop whose disk may hang. `call` is nullptr at first, and the
 * caller ends it (blocking_call.h). False: the last note is not written yet, so try again later. */
struct blocking_call;
bool file_note_write_aside(struct blocking_call **call, const char *path, const void *note,
                           size_t size);

/* False: there is no intact note of this size, and `ret_note` holds nothing of use. */
bool file_note_read(const char *path, void *ret_note, size_t size);

#endif
