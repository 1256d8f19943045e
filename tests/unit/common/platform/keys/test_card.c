/* card, keygen: a node's files are complete and consistent, or refused. */
#include "tests/support/unit.h"

#include <dirent.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/json/json_input.h"
#include "common/platform/keys/keygen.h"
#include "common/platform/os/new_file.h"
#include "common/platform/os/slot_file.h"
#include "common/pure/wire/wire.h"

static char directory[64];
static char output[96];
static struct error_detail detail;
static const struct keygen_options options = {.id = "n1", .address = "127.0.11.1"};

static void fixture(void)
{
    snprintf(directory, sizeof(directory), "/tmp/apm2-card-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(directory));
    snprintf(output, sizeof(output), "%s/n1.pem", directory);
}

static const char *sibling(const char *suffix)
{
    static char path[128];
    ck_assert(keygen_sibling(output, suffix, path, sizeof(path)));
    return path;
}

/* Removes everything; returns how many files there were. */
static unsigned empty_directory(void)
{
    unsigned n = 0;
    DIR *open_directory = opendir(directory);
    for (struct dirent *entry; (entry = readdir(open_directory)) != nullptr;) {
        if (entry->d_name[0] != '.')
            n += unlinkat(dirfd(open_directory), entry->d_name, 0) == 0 ? 1 : 0;
    }
    closedir(open_directory);
    return n;
}

static void cleanup(void)
{
    empty_directory();
    rmdir(directory);
}

START_TEST(keys_card_and_safety_record_belong_together)
{
    struct card made;
    ck_assert_msg(keygen_write(output, &options, &made, &detail) == APM_OK, "%s", detail.text);
    struct card card;
    ck_assert_msg(card_read(sibling("card.json"), &card, &detail) == APM_OK, "%s", detail.text);
    ck_assert_str_eq(card.id, "n1");
    ck_assert_str_eq(card.address, "127.0.11.1");
    ck_assert_uint_eq(card.client_port, 9096);
    ck_assert_mem_eq(card.signature.b, made.signature.b, sizeof(made.signature.b));

    struct sign_pair sign;
    ck_assert_int_eq(keyfile_read_sign(output, &sign, &detail), APM_OK);
    ck_assert(key_eq(&sign.public_key, &card.key));
    static const uint16_t ports[] = {9090, 9091, 9095};
    for (unsigned i = 0; i < CARD_SERVICES_N; i++) {
        char suffix[64];
        snprintf(suffix, sizeof(suffix), "%s.pem", card_service_name((enum card_service)i));
        struct curve_pair curve;
        ck_assert_int_eq(keyfile_read_curve(sibling(suffix), &curve, &detail), APM_OK);
        ck_assert(curve_key_eq(&curve.public_key, &card.services[i].curve));
        ck_assert_uint_eq(card.services[i].port, ports[i]);
    }

    struct slot_file *file = nullptr;
    ck_assert_int_eq(slot_file_open(sibling("safety"), &file), APM_OK);
    uint64_t counter;
    struct span bytes;
    bool torn;
    slot_file_newest(file, &counter, &bytes, &torn);
    ck_assert_uint_eq(counter, 1);
    ck_assert(!torn);
    struct wire_safety safety;
    ck_assert_int_eq(wire_decode_as(WIRE_safety, bytes, &safety), WIRE_OK);
    ck_assert_uint_eq(safety.counter, 1);
    ck_assert_uint_eq(safety.epoch, 1);
    ck_assert(hash_eq(&safety.instance, &card.instance));
    ck_assert_uint_eq(safety.high_qc.size, 0);
    slot_file_close(&file);
    ck_assert_uint_eq(empty_directory(), 7);
}
END_TEST

START_TEST(an_existing_file_is_refused_before_anything_is_written)
{
    static const char *const suffixes[] = {"pem", "consensus.pem", "schema-registry.pem", "safety",
                                           "card.json"};
    FILE *file = fopen(sibling(suffixes[_i]), "we");
    ck_assert_ptr_nonnull(file);
    fclose(file);
    ck_assert_int_eq(keygen_write(output, &options, nullptr, &detail), APM_ERR_BUSY);
    ck_assert_ptr_nonnull(strstr(detail.text, suffixes[_i]));
    ck_assert_uint_eq(empty_directory(), 1);
}
END_TEST

/* A dangling link is no file to look at and none to create: the third of six fails. */
START_TEST(a_failure_half_way_leaves_nothing)
{
    ck_assert_int_eq(symlink("/nowhere/at/all", sibling("anti-entropy.pem")), 0);
    ck_assert_int_ne(keygen_write(output, &options, nullptr, &detail), APM_OK);
    ck_assert_uint_eq(empty_directory(), 1);
}
END_TEST

/* Who lost the safety record goes on with the same keys and another one. */
START_TEST(a_renewed_record_has_the_same_keys)
{
    struct card old, new;
    char next[128];
    ck_assert_int_eq(keygen_write(output, &options, &old, &detail), APM_OK);
    ck_assert(keygen_sibling(output, "next.pem", next, sizeof(next)));
    ck_assert_int_eq(unlink(sibling("safety")), 0);
    ck_assert_msg(keygen_renew(output, next, nullptr, &new, &detail) == APM_OK, "%s", detail.text);
    ck_assert(key_eq(&new.key, &old.key) && key_eq(&new.feed, &old.feed));
    ck_assert(!hash_eq(&new.instance, &old.instance));
    ck_assert(card_verify(&new));

    ck_assert_int_eq(keygen_next_card(output, &old, &detail), APM_OK);
    ck_assert(hash_eq(&new.instance, &old.instance));
    ck_assert_msg(keygen_take_up(output, &detail) == APM_OK, "%s", detail.text);
    ck_assert_int_eq(card_read(sibling("card.json"), &old, &detail), APM_OK);
    ck_assert(hash_eq(&new.instance, &old.instance));
    ck_assert_int_eq(access(sibling("safety"), F_OK), 0);
    struct stat info;
    ck_assert_int_eq(stat(output, &info), 0);
    ck_assert_uint_eq(info.st_mode & 0777, 0600);
    ck_assert_uint_eq(empty_directory(), 7); /* moved, not copied */
}
END_TEST

/* Whoever repeats the command must not give a node the empty record that its own began as. */
START_TEST(a_record_in_use_is_never_replaced_by_what_it_was)
{
    static const uint8_t used[] = "used";
    struct card own, next;
    char elsewhere[128];
    ck_assert_int_eq(keygen_write(output, &options, &own, &detail), APM_OK);
    snprintf(elsewhere, sizeof(elsewhere), "%s/new.pem", directory);
    ck_assert_int_eq(keygen_write(elsewhere, &options, &next, &detail), APM_OK);
    ck_assert_int_eq(keygen_next_card(output, &own, &detail), APM_ERR_NOT_FOUND);
    ck_assert_msg(keygen_stage(elsewhere, nullptr, output, false, &detail) == APM_OK, "%s",
                  detail.text);
    ck_assert_int_eq(keygen_take_up(output, &detail), APM_OK);
    ck_assert_int_eq(card_read(sibling("card.json"), &own, &detail), APM_OK);
    ck_assert(key_eq(&own.key, &next.key));

    ck_assert_int_eq(new_file_replace(sibling("safety"), span_of(used, sizeof(used)), 0600),
                     APM_OK);
    ck_assert_int_eq(keygen_take_up(output, &detail), APM_OK);
    ck_assert_int_eq(keygen_resume(output, &detail), APM_OK);
    struct stat info;
    ck_assert_int_eq(stat(sibling("safety"), &info), 0);
    ck_assert_int_eq(info.st_size, sizeof(used));
}
END_TEST

/* The process ended after the first file was moved. */
START_TEST(what_was_interrupted_is_finished_at_the_next_start)
{
    struct card own, next;
    char elsewhere[128], waiting[128];
    ck_assert_int_eq(keygen_write(output, &options, &own, &detail), APM_OK);
    snprintf(elsewhere, sizeof(elsewhere), "%s/new.pem", directory);
    ck_assert_int_eq(keygen_write(elsewhere, &options, &next, &detail), APM_OK);
    ck_assert_int_eq(keygen_stage(elsewhere, nullptr, output, false, &detail), APM_OK);
    ck_assert_int_eq(keygen_resume(output, &detail), APM_OK); /* nothing has begun */
    ck_assert_int_eq(card_read(sibling("card.json"), &next, &detail), APM_OK);
    ck_assert(key_eq(&own.key, &next.key));

    snprintf(waiting, sizeof(waiting), "%s", sibling("next.safety"));
    ck_assert_int_eq(new_file_move(waiting, sibling("safety")), APM_OK);
    ck_assert_msg(keygen_resume(output, &detail) == APM_OK, "%s", detail.text);
    ck_assert_int_eq(card_read(sibling("card.json"), &next, &detail), APM_OK);
    ck_assert(!key_eq(&own.key, &next.key));
    ck_assert_int_eq(keygen_next_card(output, &next, &detail), APM_ERR_NOT_FOUND);
}
END_TEST

START_TEST(an_incomplete_set_of_files_replaces_nothing)
{
    struct card old, now;
    char elsewhere[128];
    ck_assert_int_eq(keygen_write(output, &options, &old, &detail), APM_OK);
    snprintf(elsewhere, sizeof(elsewhere), "%s/new.pem", directory);
    ck_assert_int_eq(keygen_stage(elsewhere, nullptr, output, false, &detail), APM_ERR_NOT_FOUND);
    ck_assert_ptr_nonnull(strstr(detail.text, "new"));
    ck_assert_int_eq(keygen_next_card(output, &now, &detail), APM_ERR_NOT_FOUND);
    ck_assert_int_eq(card_read(sibling("card.json"), &now, &detail), APM_OK);
    ck_assert(hash_eq(&old.instance, &now.instance));
    ck_assert_uint_eq(empty_directory(), 7);
}
END_TEST

START_TEST(an_address_is_the_same_in_any_spelling)
{
    ck_assert(card_address_eq("n1.example.net", "N1.Example.NET."));
    ck_assert(card_address_eq("fd99::3", "FD99:0:0::0003"));
    ck_assert(!card_address_eq("fd99::3", "fd99::30"));
    ck_assert(!card_address_eq("n1.example.net", "n1.example"));
    ck_assert(!card_address_eq("10.0.0.1", "10.0.0.11"));
}
END_TEST

static const struct bad_option {
    const char *label;
    const char *output;
    struct keygen_options options;
} bad_options[] = {
    {"empty id", "x.pem", {.id = "", .address = "h"}},
    {"id with a slash", "x.pem", {.id = "a/b", .address = "h"}},
    {"address with a port", "x.pem", {.id = "a", .address = "h:1"}},
    {"address in octal", "x.pem", {.id = "a", .address = "10.0.0.010"}},
    {"address of two parts", "x.pem", {.id = "a", .address = "10.7"}},
    {"IPv4 in IPv6", "x.pem", {.id = "a", .address = "::ffff:10.0.0.7"}},
    {"no .pem", "x.key", {.id = "a", .address = "h"}},
    {"nothing but .pem", ".pem", {.id = "a", .address = "h"}},
};

START_TEST(bad_options_are_refused)
{
    const struct bad_option *row = &bad_options[_i];
    enum apm_err err = keygen_write(row->output, &row->options, nullptr, &detail);
    ck_assert_msg(err == APM_ERR_BAD_INPUT, "%s: got %d", row->label, err);
}
END_TEST

/* What somebody may have done to a card, as a jansson edit. */
static const struct change {
    const char *label;
    const char *field;
    const char *value; /* JSON; nullptr removes */
    const char *says;
} changes[] = {
    {"another address", "address", "\"127.0.11.9\"", "signature"},
    {"another id", "id", "\"n2\"", "signature"},
    {"another port", "client_port", "9", "signature"},
    {"an address with a port", "address", "\"h:9090\"", "address"},
    {"an empty id", "id", "\"\"", "id"},
    {"an id that is no string", "id", "7", "id"},
    {"a port too high", "client_port", "65536", "client_port"},
    {"no port", "client_port", "0", "client_port"},
    {"a real port", "client_port", "9096.5", "client_port"},
    {"a short key", "key", "\"00ff\"", "key"},
    {"no instance", "instance", nullptr, "instance"},
    {"no services", "services", "{}", "consensus"},
    {"no signature", "signature", nullptr, "signature"},
    {"a later version", "version", "2", "version"},
    {"one field more", "extra", "1", "unknown field"},
};

START_TEST(a_changed_card_is_refused)
{
    const struct change *row = &changes[_i];
    ck_assert_int_eq(keygen_write(output, &options, nullptr, &detail), APM_OK);
    json_t *json = nullptr;
    ck_assert_int_eq(json_input_file(sibling("card.json"), 100000, 0, &json, &detail), APM_OK);
    if (row->value == nullptr)
        json_object_del(json, row->field);
    else
        json_object_set_new(json, row->field, json_loads(row->value, JSON_DECODE_ANY, nullptr));
    char *text = json_dumps(json, 0);
    FILE *file = fopen(sibling("card.json"), "we");
    fputs(text, file);
    fclose(file);
    free(text);
    json_decref(json);

    struct card card;
    enum apm_err err = card_read(sibling("card.json"), &card, &detail);
    ck_assert_msg(err == APM_ERR_BAD_INPUT, "%s: got %d", row->label, err);
    ck_assert_msg(strstr(detail.text, row->says) != nullptr, "%s: says %s", row->label,
                  detail.text);
}
END_TEST

/* What an event holds is the whole card: its signature still covers it. */
START_TEST(a_record_is_the_same_card)
{
    struct card made, read;
    uint8_t record[CARD_BYTES_MAX];
    ck_assert_int_eq(keygen_write(output, &options, &made, &detail), APM_OK);
    size_t size = card_to_record(&made, record);
    ck_assert(card_from_record(span_of(record, size), &read));
    ck_assert(card_verify(&read));
    ck_assert_str_eq(read.id, made.id);
    ck_assert(hash_eq(&read.instance, &made.instance));

    made.id[0] = '/';
    ck_assert(!card_from_record(span_of(record, card_to_record(&made, record)), &read));
    made.id[0] = 'n';
    made.moved_ms = CARD_MOVED_MAX_MS + 1; /* checking its signature would abort */
    ck_assert(!card_from_record(span_of(record, card_to_record(&made, record)), &read));
    made.moved_ms = CARD_MOVED_MAX_MS;
    ck_assert(card_from_record(span_of(record, card_to_record(&made, record)), &read));
    ck_assert(!card_verify(&read));
    made.services[CARD_ANTI_ENTROPY].port = 0;
    ck_assert(!card_from_record(span_of(record, card_to_record(&made, record)), &read));
}
END_TEST

START_TEST(an_actors_key)
{
    struct key key;
    struct sign_pair pair;
    ck_assert_int_eq(key_new(output, nullptr, &key, &detail), APM_OK);
    ck_assert_int_eq(keyfile_read_sign(output, &pair, &detail), APM_OK);
    ck_assert(key_eq(&key, &pair.public_key));
    ck_assert_int_eq(key_new(output, nullptr, &key, &detail), APM_ERR_BUSY);
    ck_assert_uint_eq(empty_directory(), 1);
}
END_TEST

UNIT_MAIN("card", fixture, cleanup, {
    tcase_add_test(tc, keys_card_and_safety_record_belong_together);
    tcase_add_loop_test(tc, an_existing_file_is_refused_before_anything_is_written, 0, 5);
    tcase_add_test(tc, a_renewed_record_has_the_same_keys);
    tcase_add_test(tc, an_incomplete_set_of_files_replaces_nothing);
    tcase_add_test(tc, a_record_in_use_is_never_replaced_by_what_it_was);
    tcase_add_test(tc, what_was_interrupted_is_finished_at_the_next_start);
    tcase_add_test(tc, a_failure_half_way_leaves_nothing);
    tcase_add_test(tc, an_address_is_the_same_in_any_spelling);
    tcase_add_loop_test(tc, bad_options_are_refused, 0, (int)N_ELEMENTS(bad_options));
    tcase_add_loop_test(tc, a_changed_card_is_refused, 0, (int)N_ELEMENTS(changes));
    tcase_add_test(tc, a_record_is_the_same_card);
    tcase_add_test(tc, an_actors_key);
})
