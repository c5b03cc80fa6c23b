import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * A member of a share group. tests/client/README.md says what it does with each record and what it prints.
 * usage: QueueWorker BOOTSTRAP TOPIC GROUP MODE
 */
public class QueueWorker {
    private static final int RENEWALS = 8;
    private static volatile boolean ended = false;
    private static int renewals = 0;

    public static void main(String[] args) throws Exception {
        boolean holds = args[3].equals("hold");
        Thread main = Thread.currentThread();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            ended = true;
            try {
                main.join(20_000);
            } catch (InterruptedException ignored) {
                // The process ends in any case.
            }
        }));
        Map<String, Object> config = Map.of("bootstrap.servers", args[0], "group.id", args[2], "client.id", "java",
            "share.acknowledgement.mode", "explicit", "max.poll.records", 7,
            "share.acquire.mode", holds ? "batch_optimized" : args[3]);
        try (var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(args[1]));
            while (!ended) {
                ConsumerRecords<String, String> records = consumer.poll(Duration.ofMillis(200));
                if (records.isEmpty()) continue;
                for (ConsumerRecord<String, String> record : records) {
                    consumer.acknowledge(record, process(record));
                }
                if (holds) Thread.sleep(Long.MAX_VALUE);
                consumer.commitSync().values().forEach(
                    error -> error.ifPresent(cause -> System.out.println("refused\t" + cause)));
            }
        }
        System.out.println("closed");
    }

    private static AcknowledgeType process(ConsumerRecord<String, String> record) throws InterruptedException {
        int count = record.deliveryCount().orElseThrow();
        String kind = record.value().split(" ")[0];
        // The client returns a renewed record from the next poll again.
        if (!kind.equals("slow") || renewals == 0) System.out.println("got\t" + count + " " + record.value());
        if (kind.equals("pause")) Thread.sleep(1000);
        if (kind.equals("slow") && renewals++ < RENEWALS) {
            Thread.sleep(1000);
            return AcknowledgeType.RENEW;
        }
        if (kind.equals("poison") || kind.equals("retry") && count == 1) return AcknowledgeType.RELEASE;
        return kind.equals("reject") ? AcknowledgeType.REJECT : AcknowledgeType.ACCEPT;
    }
}
