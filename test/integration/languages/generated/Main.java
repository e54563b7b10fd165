import org.openapitools.client.ApiClient;
import org.openapitools.client.ApiException;
import org.openapitools.client.api.ClusterApi;
import org.openapitools.client.api.LeaseApi;
import org.openapitools.client.model.LockAcquireRequest;
import org.openapitools.client.model.LockHeartbeatRequest;
import org.openapitools.client.model.LockResignRequest;
import org.openapitools.client.model.Problem;
import org.openapitools.client.model.Released;

/** Uses a lock and a cluster through the generated client, and prints what it decoded. Arguments: URL, name, token. */
public class Main {
  private static final String KEY = "order-17";
  private static final String ATTEMPT = "attempt-of-the-holder";

  public static void main(String[] args) throws Exception {
    var client = new ApiClient().setBasePath(args[0]).setReadTimeout(60_000);
    client.addDefaultHeader("Authorization", "Bearer " + args[2]);
    var locks = new LeaseApi(client);
    var name = args[1];

    var acquire = new LockAcquireRequest().key(KEY).id("holder").attempt(ATTEMPT).leaseMs(60_000);
    var grant = locks.lockAcquire(name, acquire, null, null);
    var term = grant.getTerm();
    System.out.printf("acquired %s %s%n", term, grant.getFence().getConditionCheck().getTableName());

    var heartbeat = new LockHeartbeatRequest().key(KEY).id("holder").attempt(ATTEMPT).term(term).beat(1L);
    var renewed = locks.lockHeartbeat(name, heartbeat);
    System.out.printf("renewed %s %s%n", renewed.getTerm(), renewed.getBeat());

    try {
      var rival = new LockAcquireRequest().key(KEY).id("rival").attempt("attempt-of-the-rival");
      locks.lockAcquire(name, rival, null, term);
    } catch (ApiException refusal) {
      var problem = Problem.fromJson(refusal.getResponseBody());
      var office = problem.getOffice();
      System.out.printf(
          "refused %s %s %s %s%n", refusal.getCode(), problem.getCode(), office.getHolder(), office.getTerm());
    }

    var resign = new LockResignRequest().key(KEY).id("holder").attempt(ATTEMPT).term(term).beat(2L);
    var released = locks.lockResign(name, resign);
    System.out.printf("released %s %s%n", released.getTerm(), released.getReleased());

    var member = new ClusterApi(client).members(name, null, null).getMembers().get(0);
    System.out.printf("joined %s%n", member.getJoinedAt().longValue());

    var later = Released.fromJson("{\"election\":\"a\",\"term\":1,\"released\":true,\"extra\":\"kept\"}");
    System.out.printf("unknown field %s%n", later.getAdditionalProperty("extra"));
  }
}
