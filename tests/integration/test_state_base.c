/*
 * Certified states and the base in PostgreSQL: at each step of a copy, one base is whole.
 */
#include <sodium.h>

#include "common/platform/os/clock.h"
#include "services/consensus/states/states.h"
#include "tests/support/made_up_state_file.h"
#include "tests/support/store_rig.h"

#define DATABASE "state_base_test"
constexpr unsigned TIP = 5;
constexpr int N_PIECES = 3;
#define BASE_PIECES_SQL "SELECT count(*) FROM state_piece_v1 JOIN state_base_v1 USING (state)"

static struct pg pg;
static struct rig rig;
static struct conf *conf;
static struct service_env env;
static struct driver driver;
static struct commit_log commit_log;
static struct epochs epochs;
static struct states states;

static void fixture(void)
{
    char setting[64];
    char *environment[] = {setting, nullptr};
    struct buf message;

    data_dir_make();
    (void)snprintf(setting, sizeof(setting), "APM2_DATA_DIR=%s", data_dir);
    buf_init(&message, 4096);
    ck_assert_int_eq(conf_read(&(struct conf_sources){.environment = environment}, &conf, &message),
                     APM_OK);
    buf_release(&message);
    rig_migrate(&pg, DATABASE);
    rig_open_loaded(&rig, &pg, DATABASE);
    for (uint64_t i = 1; i <= TIP; i++)
        rig_persist(&rig, i, 100);
    rig_commit(&rig, 1, TIP);
    driver_start(&driver, &(struct driver_events){0}); /* no validator, so it signs nothing */
    env = (struct service_env){.conf = conf};
    commit_log = (struct commit_log){.recorded_height = TIP};
    epochs = (struct epochs){.store = rig.store};
    states = (struct states){
        .env = &env, .driver = &driver, .log = &commit_log, .store = rig.store, .epochs = &epochs};
}

static void cleanup(void)
{
    states_stop(&states);
    rig_close(&rig);
    driver_stop(&driver);
    conf_destroy(&conf);
    data_dir_remove();
}

static long number(const char *sql)
{
    return pg_number(&pg, DATABASE, sql);
}

static long base_height(void)
{
    return number("SELECT coalesce(max(height), 0) FROM state_base_v1");
}

static struct saved_state *add_certified(uint64_t height)
{
    const struct validator_set set = made_up_set(1);
    struct made_up_state made = {.record = {.height = height,
                                            .block = rig_id(height),
                                            .size = (N_PIECES - 1) * STATE_PIECE_BYTES + 1}};

    made_up_file(&made, span_of(nullptr, 0));
    struct saved_state *state = state_book_add(&states.book, &made.manifest);
    state->has_file = true;
    state->certificate = made_up_certificate(&set, &made.manifest.id, 7);
    states_remove_spare(&states);
    return state;
}

static bool is_written(const struct rig *)
{
    return !states.is_writing;
}

/* One statement, without the pause after a failure. False: there was none to send. */
static bool step(void)
{
    ck_assert(rig_turn_until(&rig, rig_is_up));
    states_turn(&states, states.write_resume_ms);
    bool is_sent = states.is_writing;
    ck_assert(rig_turn_until(&rig, is_written));
    return is_sent;
}

static void finish(void)
{
    while (step())
        continue;
}

START_TEST(the_rows_follow_the_files_and_the_ledger)
{
    for (uint64_t height = 1; height <= 4; height++) {
        (void)add_certified(height);
        finish();
    }
    ck_assert_int_eq(number("SELECT sum(height) FROM state_v1"), 3 + 4);
    ck_assert_int_eq(base_copy_begin(&states, 4), APM_OK);
    finish();
    pg_exec(&pg, DATABASE, "DELETE FROM committed WHERE height > 3", nullptr);
    ck_assert_int_eq(number("SELECT sum(height) FROM state_v1"), 3);
    ck_assert_int_eq(base_height(), 0);
}
END_TEST

START_TEST(one_base_is_whole_at_each_step_and_through_lost_connections)
{
    (void)add_certified(2);
    ck_assert_int_eq(base_copy_begin(&states, 2), APM_OK);
    finish();
    (void)add_certified(4);
    ck_assert_int_eq(base_copy_begin(&states, 4), APM_OK);
    ck_assert_int_eq(base_copy_begin(&states, 4), APM_ERR_BUSY);
    for (uint32_t i = 0; base_is_copying(&states); i++) {
        if (i % 3 == 2)
            pg_end_sessions(&pg, "apm2-consensus/n1");
        (void)step();
        ck_assert_int_ge(base_height(), (long)states.book.base_height);
        ck_assert_int_eq(number(BASE_PIECES_SQL), N_PIECES);
    }
    ck_assert(states.book.base_height == 4 && base_height() == 4);
    ck_assert_int_eq(number("SELECT count(*) FROM state_piece"), N_PIECES);
    ck_assert_int_eq(base_copy_begin(&states, 2), APM_ERR_NOT_FOUND);
}
END_TEST

START_TEST(a_base_needs_a_certificate_its_block_and_right_pieces)
{
    add_certified(1)->certificate.signers = 0;
    ck_assert_int_eq(base_copy_begin(&states, 1), APM_ERR_NOT_FOUND);

    (void)add_certified(2);
    commit_log.recorded_height = 1;
    ck_assert_int_eq(base_copy_begin(&states, 2), APM_OK);
    finish();
    ck_assert(base_is_copying(&states) && base_height() == 0);
    commit_log.recorded_height = TIP;
    finish();

    (void)add_certified(3);
    flip_state_byte(3, 4096 + STATE_PIECE_BYTES);
    ck_assert_int_eq(base_copy_begin(&states, 3), APM_OK);
    while (base_is_copying(&states))
        (void)step();
    ck_assert(states.book.base_height == 2 && base_height() == 2);
    ck_assert_int_eq(number("SELECT count(*) FROM state_piece"), N_PIECES);
    ck_assert_uint_eq(state_folder_next(data_dir, 2), 0);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("state_base");
    TCase *tc = patient_case(suite, "state_base", fixture, cleanup);

    if (sodium_init() < 0)
        return EXIT_FAILURE;
    tcase_add_test(tc, the_rows_follow_the_files_and_the_ledger);
    tcase_add_test(tc, one_base_is_whole_at_each_step_and_through_lost_connections);
    tcase_add_test(tc, a_base_needs_a_certificate_its_block_and_right_pieces);
    return pg_run_suite(&pg, suite);
}
