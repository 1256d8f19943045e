/*
 * made_up_state_file - a data directory of the test's own, and made-up states as files in it.
 */
#ifndef APM2_TESTS_MADE_UP_STATE_FILE_H
#define APM2_TESTS_MADE_UP_STATE_FILE_H

#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <unistd.h>

#include "common/platform/state/state_file.h"
#include "tests/support/made_up_state.h"

static char data_dir[32];

static inline void data_dir_make(void)
{
    (void)snprintf(data_dir, sizeof(data_dir), "/tmp/apm2-states-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(data_dir));
}

static inline int data_dir_remove_one(const char *path, const struct stat *info, int kind,
                                      struct FTW *walk)
{
    (void)info, (void)kind, (void)walk;
    return remove(path);
}

static inline void data_dir_remove(void)
{
    ck_assert_int_eq(nftw(data_dir, data_dir_remove_one, 4, FTW_DEPTH | FTW_PHYS), 0);
}

/* The last piece first. */
static inline void made_up_file(struct made_up_state *state, struct span debts)
{
    const struct state_manifest *manifest = made_up_manifest(state);
    struct state_draft draft;

    ck_assert_int_eq(state_draft_open(data_dir, "draft", false, &draft), APM_OK);
    for (uint32_t i = manifest->n_pieces; i-- > 0;)
        ck_assert_int_eq(state_draft_put(&draft, i, made_up_piece(state, i)), APM_OK);
    ck_assert_int_eq(state_draft_finish(&draft, data_dir, manifest, debts), APM_OK);
    state_draft_close(&draft);
}

/* Twice gives the file back. */
static inline void flip_state_byte(uint64_t height, off_t at)
{
    int fd = open(state_path_of(data_dir, height).text, O_RDWR | O_CLOEXEC);
    uint8_t byte;

    ck_assert_int_eq(pread(fd, &byte, 1, at), 1);
    byte ^= 1;
    ck_assert_int_eq(pwrite(fd, &byte, 1, at), 1);
    (void)close(fd);
}

#endif
