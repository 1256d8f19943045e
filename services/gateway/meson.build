# Each API's folder adds its sources to gateway_api_sources, and its row to `apis` in gateway.c.
gateway_api_sources = []
