/* state_file: what was written is read, and no changed or missing byte goes unnoticed. */
#include <sys/stat.h>

#include "tests/support/made_up_state_file.h"
#include "tests/support/unit.h"

constexpr unsigned HEIGHT = 12;
#define DEBTS span_of("debts", 5)

static uint8_t piece[STATE_PIECE_BYTES];

static enum apm_err read_all(void)
{
    struct state_file file = {0};
    enum apm_err err = state_file_open(state_path_of(data_dir, HEIGHT).text, &file, nullptr);

    for (uint32_t i = 0; err == APM_OK && i < file.manifest.n_pieces; i++)
        err = state_file_piece(&file, i, piece);
    state_file_close(&file);
    return err;
}

START_TEST(a_file_is_read_as_written_even_without_its_name)
{
    struct made_up_state state = {.record = {.height = HEIGHT, .size = 2 * STATE_PIECE_BYTES + 3}};
    struct state_file file;

    made_up_file(&state, DEBTS);
    ck_assert_int_eq(state_file_open(state_path_of(data_dir, HEIGHT).text, &file, nullptr), APM_OK);
    ck_assert_int_eq(unlink(state_path_of(data_dir, HEIGHT).text), 0);
    ck_assert(hash_eq(&file.manifest.id, &state.manifest.id) && span_eq(file.debts, DEBTS));
    ck_assert_int_eq(state_file_piece(&file, 2, piece), APM_OK);
    ck_assert(span_eq(span_of(piece, 3), made_up_piece(&state, 2)));
    state_file_close(&file);
    ck_assert_int_eq(read_all(), APM_ERR_NOT_FOUND);
}
END_TEST

/* A thread closes it, so the last loop waits for that. */
START_TEST(a_large_removed_file_is_read_until_it_is_closed)
{
    struct made_up_state state = {.record = {.height = HEIGHT, .size = 100}};
    const struct state_path path = state_path_of(data_dir, HEIGHT);
    struct state_file file;
    struct stat info;

    made_up_file(&state, DEBTS);
    ck_assert_int_eq(state_file_open(path.text, &file, nullptr), APM_OK);
    ck_assert_int_eq(truncate(path.text, 64 * MIB), 0);
    ck_assert_int_eq(state_file_remove(path.text), APM_OK);
    ck_assert_int_eq(state_file_remove(path.text), APM_OK);
    ck_assert_int_eq(read_all(), APM_ERR_NOT_FOUND);
    ck_assert_int_eq(state_file_piece(&file, 0, piece), APM_OK);
    const int fd = file.fd;
    state_file_close(&file);
    while (fstat(fd, &info) == 0)
        (void)usleep(1000);
}
END_TEST

START_TEST(every_changed_or_missing_byte_is_found)
{
    struct made_up_state state = {.record = {.height = HEIGHT, .size = 100}};
    const struct state_path path = state_path_of(data_dir, HEIGHT);
    struct stat info;

    made_up_file(&state, DEBTS);
    ck_assert_int_eq(stat(path.text, &info), 0);
    for (off_t at = 0; at < info.st_size; at += at > 80 && at < 4000 ? 97 : 1) {
        flip_state_byte(HEIGHT, at);
        ck_assert_msg(read_all() == APM_ERR_CORRUPT, "byte %ld", (long)at);
        flip_state_byte(HEIGHT, at);
    }
    ck_assert_int_eq(read_all(), APM_OK);
    const off_t sizes[] = {info.st_size + 1, info.st_size - 1, 4096, 10, 0};
    for (size_t i = 0; i < N_ELEMENTS(sizes); i++) {
        ck_assert_int_eq(truncate(path.text, sizes[i]), 0);
        ck_assert_int_eq(read_all(), APM_ERR_CORRUPT);
    }
    ck_assert(unlink(path.text) == 0 && mkfifo(path.text, 0600) == 0);
    ck_assert_int_eq(read_all(), APM_ERR_CORRUPT);
}
END_TEST

START_TEST(a_resumed_draft_keeps_its_pieces_and_loses_its_excess)
{
    struct made_up_state state = {.record = {.height = HEIGHT, .size = STATE_PIECE_BYTES + 3}};
    const struct state_manifest *manifest = made_up_manifest(&state);
    struct state_draft draft;

    ck_assert_int_eq(state_draft_open(data_dir, "draft", false, &draft), APM_OK);
    ck_assert_int_eq(state_draft_put(&draft, 1, made_up_piece(&state, 1)), APM_OK);
    ck_assert_int_eq(state_draft_put(&draft, 3, DEBTS), APM_OK);
    state_draft_close(&draft);
    ck_assert_uint_eq(state_folder_next(data_dir, 0), 0);

    ck_assert_int_eq(state_draft_open(data_dir, "draft", true, &draft), APM_OK);
    ck_assert_int_eq(state_draft_piece(&draft, manifest, 1, piece), APM_OK);
    ck_assert_int_eq(state_draft_piece(&draft, manifest, 0, piece), APM_ERR_CORRUPT);
    ck_assert_int_eq(state_draft_put(&draft, 0, made_up_piece(&state, 0)), APM_OK);
    ck_assert_int_eq(state_draft_finish(&draft, data_dir, manifest, span_of(nullptr, 0)), APM_OK);
    state_draft_close(&draft);
    ck_assert_int_eq(read_all(), APM_OK);
}
END_TEST

START_TEST(only_state_files_are_listed_and_in_order)
{
    const char *const strangers[] = {"7.state", "000000000008.state.bak", "-00000000001.state"};
    const uint64_t heights[] = {5, 40, UINT64_C(1) << 50};
    uint64_t height = 0;

    ck_assert_uint_eq(state_folder_next(data_dir, 0), 0);
    for (size_t i = N_ELEMENTS(heights); i-- > 0;)
        made_up_file(&(struct made_up_state){.record = {.height = heights[i], .size = 1}}, DEBTS);
    for (size_t i = 0; i < N_ELEMENTS(strangers); i++)
        ck_assert_int_eq(mkdir(state_path_named(data_dir, strangers[i]).text, 0700), 0);
    for (size_t i = 0; i < N_ELEMENTS(heights); i++) {
        height = state_folder_next(data_dir, height);
        ck_assert_uint_eq(height, heights[i]);
    }
    ck_assert_uint_eq(state_folder_next(data_dir, height), 0);
}
END_TEST

UNIT_MAIN("state_file", data_dir_make, data_dir_remove, {
    tcase_add_test(tc, a_file_is_read_as_written_even_without_its_name);
    tcase_add_test(tc, a_large_removed_file_is_read_until_it_is_closed);
    tcase_add_test(tc, every_changed_or_missing_byte_is_found);
    tcase_add_test(tc, a_resumed_draft_keeps_its_pieces_and_loses_its_excess);
    tcase_add_test(tc, only_state_files_are_listed_and_in_order);
})
