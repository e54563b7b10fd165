# The agent's image. Build it in a folder that holds this file and the tarball that `npm pack` creates in a clone of Tenure.
FROM public.ecr.aws/docker/library/node:24.21.0-slim@sha256:d6aa754f16b3197301076f047b5def2f02ea1dbbc2ca920407d46d7ec7f87b20
WORKDIR /app
COPY tenure-*.tgz ./
RUN npm install --omit=optional --no-audit --no-fund ./tenure-*.tgz @aws-sdk/client-dynamodb
USER node
ENTRYPOINT ["/app/node_modules/.bin/tenure"]
