/* The order in which waiting records are merged, also after an anchor. */
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "services/anti-entropy/merged/backlog.h"
#include "tests/support/unit.h"

static struct backlog backlog;
static struct feed_jobs feed;

static void add(uint64_t seq, uint64_t tenant, size_t size)
{
    struct decoded_record *decoded = mem_new(1, sizeof(*decoded));

    decoded->kind = DECODED_REPORT;
    decoded->size = size;
    decoded->carried.summary =
        (struct report_summary){.first_id = log_text("b/2"), .last_id = log_text("b/5")};
    backlog_add(&backlog, &feed, &(struct merge_job){.seq = seq, .tenant = tenant, .serial = seq},
                decoded);
}

static struct merge_queue *queue_of(const struct list_link *link)
{
    return OWNER_OF(link, struct merge_queue, in_turn);
}

static struct merge_job *job_of(const struct list_link *link)
{
    return OWNER_OF(link, struct merge_job, in_feed);
}

/* The numbers of the records as digits, one for each turn. */
static uint64_t take_turns(uint32_t n)
{
    uint64_t order = 0;

    for (; n > 0 && backlog.queues.first != nullptr; n--) {
        order = 10 * order + backlog_first(queue_of(backlog.queues.first))->seq;
        backlog_end_turn(&backlog, queue_of(backlog.queues.first), 1);
    }
    return order;
}

static void drop_all(void)
{
    backlog_drop_feed(&backlog, &feed);
    ck_assert(backlog.queues.first == nullptr && backlog.n_bytes == 0 && backlog.n_behind == 0);
}

START_TEST(tenants_take_turns_and_an_anchor_leaves_the_later_records)
{
    for (uint64_t seq = 1; seq <= 6; seq++)
        add(seq, seq < 5 ? 1 : 3, 100);
    ck_assert_uint_eq(take_turns(3), 152);
    ck_assert_uint_eq(feed.first_undone->seq, 3);
    ck_assert(backlog_restart(&backlog, &feed, 1));
    const struct merge_job *again = backlog_first(queue_of(backlog.queues.first));
    ck_assert(again->is_told && again->serial == 0 && again->decoded == nullptr);
    ck_assert(!backlog_next(again)->is_told && backlog_next(again)->serial == 3);
    ck_assert_uint_eq(take_turns(9), 25364);
    ck_assert_ptr_null(feed.first_undone);
    ck_assert(!backlog_restart(&backlog, &feed, _i == 0 ? 0 : 7) &&
              backlog.queues.first == nullptr);
}
END_TEST

START_TEST(memory_is_bounded)
{
    for (uint64_t seq = 1; seq <= 5000; seq++)
        add(seq, seq, MIB);
    ck_assert(backlog.n_bytes <= 17u * MIB && feed.n_queues <= 1025);
    add(5001, BACKLOG_OWN_RECORDS, 100);
    ck_assert(queue_of(backlog.queues.last)->tenant == BACKLOG_OWN_RECORDS &&
              job_of(feed.all.last)->decoded != nullptr);
    (void)take_turns(5001);
    ck_assert(backlog.queues.first == nullptr && job_of(feed.all.first)->seq > 1 &&
              job_of(feed.all.last)->seq == 5001);
}
END_TEST

static const struct {
    const char *id;
    bool is_prefix, touches;
} reads[] = {{"b/2", false, true},  {"b/5", false, true}, {"b/1", false, false},
             {"b/50", true, false}, {"b/", false, false}, {"b/", true, true},
             {"", true, true},      {"a", true, false}};

START_TEST(a_read_waits_only_for_its_own_ids)
{
    const struct span id = log_text(reads[_i].id);

    add(1, 1, 100);
    ck_assert(backlog_job_touches(job_of(feed.all.first),
                                  &(struct id_range){id, id, reads[_i].is_prefix},
                                  &(uint32_t){0}) == reads[_i].touches);
}
END_TEST

START_TEST(a_read_passes_a_report_whose_ids_only_surround_its_own)
{
    const struct id_range between = {log_text("b/3"), log_text("b/3"), false},
                          last = {log_text("b/5"), log_text("b/5"), false};
    uint8_t bytes[2][32];
    struct span items[2];
    uint32_t n_left = 5;

    for (size_t i = 0; i < 2; i++)
        items[i] = span_of(
            bytes[i], wire_encode(WIRE_reported,
                                  &(struct wire_reported){.id = log_text(i == 0 ? "b/2" : "b/5")},
                                  bytes[i], 32));
    add(1, 1, 100);
    job_of(feed.all.first)->n_items = 2;
    job_of(feed.all.first)->decoded->carried.report.items = (struct blobs){.n = 2, .items = items};
    ck_assert(!backlog_job_touches(job_of(feed.all.first), &between, &n_left));
    ck_assert(backlog_job_touches(job_of(feed.all.first), &last, &n_left));
    ck_assert(backlog_job_touches(job_of(feed.all.first), &between, &n_left));
}
END_TEST

UNIT_MAIN("backlog", nullptr, drop_all, {
    tcase_add_loop_test(tc, tenants_take_turns_and_an_anchor_leaves_the_later_records, 0, 2);
    tcase_add_test(tc, memory_is_bounded);
    tcase_add_loop_test(tc, a_read_waits_only_for_its_own_ids, 0, N_ELEMENTS(reads));
    tcase_add_test(tc, a_read_passes_a_report_whose_ids_only_surround_its_own);
})
