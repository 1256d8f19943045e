/* Clients' messages. */
#include "common/pure/event/bundle.h"
#include "tests/fuzz/form.h"
#include "tests/fuzz/sample.h"

static void check_submit(const struct wire_submit *submit)
{
    const struct hash chain = sample_chain();
    struct bundle_view bundle;

    if (bundle_parse(submit->bundle, &chain, &bundle) == BUNDLE_OK)
        (void)bundle_verify(&bundle, &chain);
}

static void run(struct span input)
{
    struct wire_message message;
    struct wire_submit submit;
    struct span bytes;
    size_t cursor = 0;

    if (!form_check(input, &message))
        return;
    if (message.id == WIRE_submit)
        check_submit(&message.submit);
    while (message.id == WIRE_batch && blobs_next(&message.batch.messages, &cursor, &bytes))
        if (wire_decode_as(WIRE_submit, bytes, &submit) == WIRE_OK)
            check_submit(&submit);
}

const struct fuzz_target fuzz_target = {.run = run, .mutate = form_mutate};
