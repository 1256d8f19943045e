/* The same as checkers/situations.c for the gateway, whose headers clash with those of libapm2. */
#include "services/gateway/server/exchange_state.h"
#include "services/gateway/server/grpc_answer.h"
#include "services/gateway/server/server_state.h"
#include "tests/whole/system/trace.h"
#include "tests/whole/system/wrap.h"

WRAP(void, grpc_answer_cut, struct exchange *exchange)
{
    situation("a gateway that stops cuts a stream",
              exchange->server->is_draining && exchange->is_stream);
    real_grpc_answer_cut(exchange);
}
