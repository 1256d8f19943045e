/*
 * state_sample - the limits of the saved states in tests/fuzz/corpus/state, which
 * test_replica_state writes. They are small, so that tables fill and slots are used again.
 */
#ifndef APM2_TESTS_STATE_SAMPLE_H
#define APM2_TESTS_STATE_SAMPLE_H

#define STATE_SAMPLE_LIMITS                                                                        \
    ((struct authority_limits){.leases = 32,                                                       \
                               .capabilities = 20,                                                 \
                               .actors = 16,                                                       \
                               .expiry_heights_max = 127,                                          \
                               .objects = 12,                                                      \
                               .object_cells = 12})

#endif
