ARG BASE
FROM ${BASE}
COPY --chown=1000 home/ /usr/share/opensearch/
USER 1000
WORKDIR /usr/share/opensearch
ENV OPENSEARCH_JAVA_HOME=/usr
RUN ./make-class-archive.sh
EXPOSE 9200 9300
ENTRYPOINT ["./opensearch-docker-entrypoint.sh"]
CMD ["opensearch"]
