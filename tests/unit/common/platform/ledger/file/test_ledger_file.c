/* ledger_file: it comes back as it was written, and any other byte or length is refused. */
#include "common/platform/ledger/backup/ledger_import.h"

#include <stdio.h>
#include <unistd.h>

#include "common/platform/ledger/file/ledger_watch.h"
#include "common/platform/os/file.h"
#include "tests/support/damage.h"
#include "tests/support/unit.h"

constexpr unsigned BLOCKS = 3;
#define FILE_BYTES_MAX (64u * KIB)

static const struct hash chain = {{0xc4, 1}}, other_chain = {{0xc4, 2}};
static char folder[] = "/tmp/test-ledger-file-XXXXXX";
static char path[64], next_path[64];
static struct ledger_error error;

/* `epoch`: a proof to put before the blocks; empty: none. */
static void write_file(struct span epoch)
{
    struct sign_pair pair, feed;
    struct card card = {.id = "n1", .address = "127.0.0.1", .instance = {{1}}, .client_port = 1};
    uint8_t record[CARD_BYTES_MAX];
    struct ledger_writer *writer;
    uint64_t bytes;

    sign_pair_new(&pair);
    sign_pair_new(&feed);
    card.key = pair.public_key;
    card.feed = feed.public_key;
    for (size_t i = 0; i < CARD_SERVICES_N; i++)
        card.services[i] = (struct card_endpoint){.curve = {{(uint8_t)(i + 1)}}, .port = 1};
    card_sign(&card, &pair);
    const struct wire_backup_head head = {
        .chain = chain,
        .height = BLOCKS,
        .time_ms = 5,
        .card = span_of(record, card_to_record(&card, record)),
    };
    ck_assert_msg(ledger_writer_open(path, &head, &writer, &error) == APM_OK, "%s", error.message);
    const struct wire_backup_epoch later = {.epoch = 2, .proof = epoch};
    if (epoch.size > 0)
        ck_assert_int_eq(ledger_writer_put(writer, WIRE_backup_epoch, &later, &error), APM_OK);
    for (uint64_t height = 1; height <= BLOCKS; height++) {
        const struct wire_backup_block block = {.height = height, .outcomes = span_of("abc", 3)};
        ck_assert_int_eq(ledger_writer_put(writer, WIRE_backup_block, &block, &error), APM_OK);
    }
    ck_assert_int_ne(access(path, F_OK), 0);
    ck_assert_int_eq(ledger_writer_finish(writer, &feed, &bytes, &error), APM_OK);
    ledger_writer_close(&writer);
}

static void begin(void)
{
    ck_assert_ptr_nonnull(mkdtemp(folder));
    (void)snprintf(path, sizeof(path), "%s/ledger.db", folder);
    (void)snprintf(next_path, sizeof(next_path), "%s/ledger.db.next", folder);
    write_file(span_of(nullptr, 0));
}

static void end(void)
{
    (void)unlink(path);
    (void)unlink(next_path);
    (void)rmdir(folder);
}

/* Without waiting for the disk, for there are thousands. */
static void overwrite(struct span bytes)
{
    FILE *file = fopen(path, "w");
    ck_assert_ptr_nonnull(file);
    ck_assert_uint_eq(fwrite(bytes.data, 1, bytes.size, file), bytes.size);
    ck_assert_int_eq(fclose(file), 0);
}

/* How reading all of it ends; NOT_FOUND is the proper end. */
static enum apm_err read_all(const struct hash *of_chain, uint64_t *ret_blocks)
{
    static struct wire_message record;
    struct ledger_reader *reader;
    enum apm_err err = ledger_reader_open(path, of_chain, &reader, &error);
    *ret_blocks = 0;
    while (err == APM_OK && (err = ledger_reader_next(reader, &record, &error)) == APM_OK) {
        ck_assert_uint_eq(record.backup_block.height, ++*ret_blocks);
        ck_assert(span_eq(record.backup_block.outcomes, span_of("abc", 3)));
    }
    ledger_reader_close(&reader);
    return err;
}

START_TEST(it_comes_back_whole)
{
    uint64_t blocks;
    ck_assert_int_eq(read_all(&chain, &blocks), APM_ERR_NOT_FOUND);
    ck_assert_uint_eq(blocks, BLOCKS);
    ck_assert_int_ne(access(next_path, F_OK), 0);
}
END_TEST

START_TEST(a_second_writer_is_refused)
{
    const struct wire_backup_head head = {.chain = chain, .height = BLOCKS};
    struct ledger_writer *first, *second;

    ck_assert_int_eq(file_replace(next_path, span_of("of a crash", 10)), APM_OK);
    ck_assert_int_eq(ledger_writer_open(path, &head, &first, &error), APM_OK);
    ck_assert_int_eq(ledger_writer_open(path, &head, &second, &error), APM_ERR_BUSY);
    ledger_writer_close(&second);
    ck_assert_int_eq(access(next_path, F_OK), 0);
    ledger_writer_close(&first);
    ck_assert_int_ne(access(next_path, F_OK), 0);
}
END_TEST

START_TEST(another_clusters_is_refused)
{
    uint64_t blocks;
    ck_assert_int_eq(read_all(&other_chain, &blocks), APM_ERR_GENESIS);
    ck_assert_ptr_nonnull(strstr(error.message, "of another cluster"));
}
END_TEST

START_TEST(every_changed_byte_is_noticed)
{
    struct buf content;
    uint64_t blocks;
    ck_assert_int_eq(file_read(path, FILE_BYTES_MAX, &content), APM_OK);
    for (size_t i = 0; i < content.size; i++) {
        content.data[i] ^= 1;
        overwrite(buf_span(&content));
        enum apm_err err = read_all(&chain, &blocks);
        ck_assert_msg(err == APM_ERR_CORRUPT, "byte %zu: %s", i, apm_err_name(err));
        content.data[i] ^= 1;
    }
    buf_release(&content);
}
END_TEST

START_TEST(every_other_length_is_noticed)
{
    struct buf content;
    uint64_t blocks;
    ck_assert_int_eq(file_read(path, FILE_BYTES_MAX, &content), APM_OK);
    ck_assert(buf_char(&content, 'x'));
    for (size_t size = 0; size <= content.size; size++) {
        if (size == content.size - 1)
            continue; /* as it was */
        overwrite(span_of(content.data, size));
        enum apm_err err = read_all(&chain, &blocks);
        ck_assert_msg(err == APM_ERR_CORRUPT, "%zu bytes: %s", size, apm_err_name(err));
    }
    buf_release(&content);
}
END_TEST

/* No block vouches for it, and the node could not start with it. Before the database is touched. */
START_TEST(an_epoch_without_a_proof_is_refused)
{
    static struct genesis genesis;
    struct ledger_import_report report;
    const struct ledger_import plan = {.path = path, .genesis = &genesis};

    genesis.chain = chain;
    ck_assert_int_eq(unlink(path), 0);
    write_file(span_of("abc", 3));
    ck_assert_int_eq(ledger_import(&plan, &report, &error), APM_ERR_CORRUPT);
    ck_assert_str_eq(error.message, "its proof of epoch 2 does not hold");
}
END_TEST

/* One record in each slice. */
static uint64_t watch_to_the_end(struct ledger_watch *watch, const struct hash *of, uint64_t now_ms)
{
    ck_assert(ledger_watch_look(watch, path, of, now_ms));
    while (ledger_watch_is_reading(watch))
        ledger_watch_read(watch, 0);
    return watch->made_ms;
}

START_TEST(a_watch_reads_a_file_once)
{
    struct ledger_watch watch = {0};
    const uint64_t day_ms = 86400000;

    ck_assert(ledger_watch_look(&watch, path, &chain, 1));
    for (uint32_t i = 0; i < BLOCKS; i++) {
        ledger_watch_read(&watch, 0);
        ck_assert(!ledger_watch_look(&watch, path, &chain, 2));
        ck_assert_uint_eq(watch.made_ms, 0);
    }
    ledger_watch_read(&watch, 0);
    ck_assert_uint_eq(watch.made_ms, 5);
    ck_assert(!ledger_watch_look(&watch, path, &chain, day_ms));

    damage_byte(path, watch.file.st_size - 150);
    ck_assert_uint_eq(watch_to_the_end(&watch, &chain, 2 * day_ms), 0);
    ck_assert_int_eq(watch.error.err, APM_ERR_CORRUPT);
}
END_TEST

START_TEST(a_watch_counts_only_a_whole_backup_of_its_chain)
{
    struct ledger_watch watch = {0}, other = {0};

    ck_assert_uint_eq(watch_to_the_end(&other, &other_chain, 1), 0);
    ck_assert_int_eq(other.error.err, APM_ERR_GENESIS);
    ck_assert_uint_eq(watch_to_the_end(&watch, &chain, 1), 5);
    ck_assert_int_eq(truncate(path, watch.file.st_size - 1), 0);
    ck_assert_uint_eq(watch_to_the_end(&watch, &chain, 1), 0);
    ck_assert_int_eq(unlink(path), 0);
    ck_assert_uint_eq(watch_to_the_end(&watch, &chain, 1), 0);
    ck_assert_int_eq(watch.error.err, APM_ERR_NOT_FOUND);
    write_file(span_of(nullptr, 0));
    ck_assert_uint_eq(watch_to_the_end(&watch, &chain, 1), 5);
}
END_TEST

UNIT_MAIN("ledger_file", begin, end, {
    tcase_add_test(tc, it_comes_back_whole);
    tcase_add_test(tc, a_second_writer_is_refused);
    tcase_add_test(tc, another_clusters_is_refused);
    tcase_add_test(tc, every_changed_byte_is_noticed);
    tcase_add_test(tc, every_other_length_is_noticed);
    tcase_add_test(tc, an_epoch_without_a_proof_is_refused);
    tcase_add_test(tc, a_watch_reads_a_file_once);
    tcase_add_test(tc, a_watch_counts_only_a_whole_backup_of_its_chain);
})
