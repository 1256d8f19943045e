# The model of observations. The merge's property test and tests/whole compare the product with it.
obs_model = static_library('obs_model', 'obs_model.c', include_directories: root_inc)
