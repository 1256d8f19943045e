/* Workloads on etcd's keys: single requests, bursts, paging, compaction, and a store that grows. */
#include "common/pure/governance/rules.h"
#include "tests/whole/etcd/kv.h"
#include "tests/whole/etcd/requests.h"

constexpr unsigned BURST_MAX = 24;
constexpr unsigned PAGES_MAX = 6;
constexpr unsigned QUIET_KEYS = 200;

void step_etcd_requests(struct worker *worker)
{
    struct etcd_client *client = client_or_guest_of(worker);

    for (uint32_t n = draw(1, 3); n > 0 && !worker->has_failed; n--)
        (void)kv_call(client, draw_request(client));
}

/* The calls share a connection, because the client reads only the one on which it waits. */
static void send_together(struct etcd_client *client, const void *const *requests, uint32_t n)
{
    struct etcd_call calls[BURST_MAX];

    for (uint32_t i = 0; i < n; i++) {
        calls[i] = kv_start(client, requests[i]);
        client->is_pinned = true;
    }
    client->is_pinned = false;
    for (uint32_t i = 0; i < n; i++)
        (void)kv_finish(&calls[i]);
}

void step_etcd_burst(struct worker *worker)
{
    struct etcd_client *client = client_or_guest_of(worker);
    /* Without a mirror, writes to a busy key may collide until they time out. */
    const uint32_t n = draw_scale(2, run.phase == PHASE_CALM ? 4 : BURST_MAX);
    const void *requests[BURST_MAX] = {nullptr};

    for (uint32_t i = 0; i < n; i++)
        requests[i] = draw_request(client);
    send_together(client, requests, n);
    job_sleep(draw(0, 2000) * MS);
}

/* Lists as Kubernetes does: all later pages have the revision of the first. */
void step_etcd_pages(struct worker *worker)
{
    struct etcd_client *client = client_of(worker);
    Etcd__RangeRequest range = ETCD__RANGE_REQUEST__INIT;

    range.key = bytes_of("k/");
    range.range_end = bytes_of("n");
    range.revision = one_in(2) ? draw_revision(client) : 0;
    for (uint32_t i = 0; i < PAGES_MAX; i++) {
        range.limit = draw_scale(1, 4u << i);
        const Etcd__RangeResponse *page = kv_call(client, &range);
        if (page == nullptr || !page->more)
            return;
        const struct span last = model_copy(span_of_bytes(page->kvs[page->n_kvs - 1]->key));
        range.key = (ProtobufCBinaryData){last.size + 1, (uint8_t *)last.data};
        if (range.revision == 0)
            range.revision = page->header->revision;
        job_sleep(draw_scale(1, 1000) * MS);
    }
}

/* The gateway that gets the transaction may not have heard of the compaction yet. */
static void read_in_a_write(struct etcd_client *client, int64_t revision,
                            const struct gateway *compactor)
{
    Etcd__TxnRequest *txn = NEW_MESSAGE(txn_request);
    Etcd__RequestOp *read = NEW_MESSAGE(request_op), *write = NEW_MESSAGE(request_op);

    read->request_range = NEW_MESSAGE(range_request);
    read->request_range->key = bytes_of("k/a");
    read->request_range->revision = revision;
    write->request_put = put_of("k/a", 0);
    PUSH(txn, success, read);
    PUSH(txn, success, write);
    const struct etcd_call call = kv_start(client, txn);
    const bool is_refused = kv_finish(&call) == nullptr && call_got(&call, ERROR_COMPACTED);
    situation("a write reads below the compaction of another gateway",
              is_refused && call.gateway != compactor);
}

void step_etcd_compact(struct worker *worker)
{
    struct etcd_client *client = client_or_guest_of(worker);
    Etcd__CompactionRequest *compaction = NEW_MESSAGE(compaction_request);
    Etcd__RangeRequest *range = draw_range(client);

    compaction->revision = draw_revision(client);
    const struct etcd_call call = kv_start(client, compaction);
    if (kv_finish(&call) != nullptr && compaction->revision > 1 && one_in(2))
        read_in_a_write(client, compaction->revision - 1, call.gateway);
    range->revision = compaction->revision - draw(0, 1);
    (void)kv_call(client, range);
    job_sleep(draw(0, 3000) * MS);
}

static void put_many_keys(struct etcd_client *client)
{
    const uint32_t n_each = draw(30, 128);
    const void *requests[2];
    uint32_t next = draw(0, QUIET_KEYS - 1);

    for (size_t i = 0; i < N_ELEMENTS(requests); i++) {
        Etcd__TxnRequest *txn = NEW_MESSAGE(txn_request);
        while (txn->n_success < n_each) {
            Etcd__RequestOp *operation = NEW_MESSAGE(request_op);
            operation->request_put = put_of(phrase("m/%03u", next++ % QUIET_KEYS).text, 0);
            PUSH(txn, success, operation);
        }
        requests[i] = txn;
    }
    send_together(client, requests, N_ELEMENTS(requests));
}

/* Together they can exceed what a gateway sends ahead to one watcher, or writes at a time. */
static void put_large_values(struct etcd_client *client)
{
    const uint32_t n = draw(1, 6), size = one_in(3) ? 70 * KIB : draw_scale(KIB, 16 * KIB);
    const void *requests[BURST_MAX] = {nullptr};

    for (uint32_t i = 0; i < n; i++)
        requests[i] = put_of(phrase("m/%03u", draw(0, 2)).text, size);
    send_together(client, requests, n);
}

void step_etcd_grow(struct worker *worker)
{
    struct etcd_client *client = client_of(worker);
    Etcd__DeleteRequest *removal = delete_of(bytes_of("m/"));

    if (one_in(2))
        put_many_keys(client);
    else
        put_large_values(client);
    job_sleep(draw_scale(100, 4000) * MS);
    removal->range_end = bytes_of(one_in(4) ? phrase("m/%03u", draw(1, QUIET_KEYS)).text : "m0");
    (void)kv_call(client, removal);
    job_wait(nullptr, least(true_us + draw(2, 12) * SECOND, run.trouble_until_us));
}
