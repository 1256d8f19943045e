#include "services/consensus/reads/asker/reader_proofs.h"

#include "common/pure/event/reader.h"
#include "tests/support/unit.h"

static struct reader_proofs proofs;
static struct key actor, connection;
static uint8_t secret[crypto_sign_SECRETKEYBYTES];

static void started(void)
{
    proofs = (struct reader_proofs){.seed = {{5}}, .chain = {{7}}};
    connection = (struct key){{9}};
    ck_assert_int_eq(crypto_sign_keypair(actor.b, secret), 0);
}

static struct sig sign(const struct hash *chain, const struct key *of)
{
    uint8_t statement[READER_BYTES];
    struct sig sig;

    reader_statement(chain, of, statement);
    ck_assert_int_eq(crypto_sign_detached(sig.b, nullptr, statement, sizeof(statement), secret), 0);
    return sig;
}

START_TEST(a_signature_on_the_connection_proves_the_actor)
{
    struct sig sig = sign(&proofs.chain, &connection);

    ck_assert(reader_proofs_check(&proofs, &connection, &actor, &sig));
    ck_assert(reader_proofs_check(&proofs, &connection, &actor, &sig));
    ck_assert(!reader_proofs_check(&proofs, &connection, &(struct key){{1}}, &sig));
}
END_TEST

/* Who heard it on one connection cannot use it on another, or in another cluster. */
START_TEST(it_is_good_there_only)
{
    struct sig sig = sign(&proofs.chain, &connection);
    ck_assert(!reader_proofs_check(&proofs, &(struct key){{8}}, &actor, &sig));

    sig = sign(&(struct hash){{6}}, &connection);
    ck_assert(!reader_proofs_check(&proofs, &connection, &actor, &sig));
}
END_TEST

/* A connection gets one check: then it costs nothing to refuse it. */
START_TEST(a_false_signature_is_checked_once)
{
    struct sig sig = {{3}};
    ck_assert(!reader_proofs_check(&proofs, &connection, &actor, &sig));

    sig = sign(&proofs.chain, &connection);
    ck_assert(!reader_proofs_check(&proofs, &connection, &actor, &sig));
}
END_TEST

UNIT_MAIN("reader_proofs", started, nullptr, {
    tcase_add_test(tc, a_signature_on_the_connection_proves_the_actor);
    tcase_add_test(tc, it_is_good_there_only);
    tcase_add_test(tc, a_false_signature_is_checked_once);
})
