/*
 * move_progress - tells how far a move has come: at each step on a terminal, and every ten
 * seconds in a log.
 */
#ifndef APM2_MOVE_PROGRESS_H
#define APM2_MOVE_PROGRESS_H

struct move_progress {
    uint64_t next_line_ms; /* for a log */
};

struct move_progress move_progress_begin(void);
/* `what` completes the line, as in "400 of 900 keys copied". */
void move_progress_show(struct move_progress *progress, size_t n_done, size_t n_all,
                        const char *what);
/* Clears the terminal's line for other output. */
void move_progress_clear(void);

#endif
