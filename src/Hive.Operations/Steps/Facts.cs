namespace Hive.Operations;

/// <summary>
/// The answers on which one decision rests. A workflow reads them as if all were present. A missing one
/// throws <see cref="OpenQuestionException"/>, and a refused one <see cref="OperationRefusal"/>.
/// </summary>
public sealed class Facts
{
    private readonly Dictionary<Question, object> _answers = [];

    /// <summary>The time since the operation began.</summary>
    public TimeSpan Age { get; init; }

    /// <summary>The time since an obstacle first stopped the operation. Zero if none does.</summary>
    public TimeSpan HinderedFor { get; init; }

    public Time Now { get; init; }

    /// <summary>True if the cluster acts in its own name, because no user is responsible for the work.</summary>
    public bool IsAdopted { get; init; }

    /// <summary>The steps that were refused since the last pause, by their subjects.</summary>
    public IReadOnlyDictionary<string, OperationRefusal> RefusedSteps { get; init; } = new Dictionary<string, OperationRefusal>();

    /// <summary>A known bug, which only the simulator switches on.</summary>
    public OperationMutant Mutant { get; init; }

    /// <param name="answer">The value that the question names, or its refusal.</param>
    public void Add(Question question, object answer) => _answers.Add(question, answer);

    public OperationRefusal? RefusalOf(Step step) => RefusedSteps.GetValueOrDefault(step.Subject);

    public T Get<T>(string space, string name) where T : HiveObject =>
        Answer<T>(new Question.OneObject(KindOf<T>.Definition, space, name));

    /// <summary>Returns null if the object does not exist.</summary>
    public T? Find<T>(string space, string name) where T : HiveObject
    {
        var question = new Question.OneObject(KindOf<T>.Definition, space, name);
        return RefusalOf(question) is { Code: OperationRefusal.NotFound } ? null : Answer<T>(question);
    }

    public T[] List<T>(string space = "") where T : HiveObject =>
        [.. Answer<HiveObject[]>(new Question.AllObjects(KindOf<T>.Definition, space)).Cast<T>()];

    public Pod[] PodsOn(string node) => [.. Answer<HiveObject[]>(new Question.PodsOfNode(node)).Cast<Pod>()];

    /// <summary>Lists the pods that have the claim among their volumes, and have not ended.</summary>
    public Pod[] UsersOf(PersistentVolumeClaim claim) =>
        [.. List<Pod>(claim.Namespace).Where(pod => !PodStatuses.HasEnded(pod) && PodClaims.Of(pod).Contains(claim.Name))];

    /// <summary>Returns null if the history no longer has that revision.</summary>
    public Pod? FindFormerPod(string space, string name, long revision)
    {
        var question = new Question.FormerPod(space, name, revision);
        return RefusalOf(question) is { Code: OperationRefusal.Gone } ? null : Answer<Pod>(question);
    }

    /// <summary>Lets the server try a creation. Returns null if it would succeed.</summary>
    public OperationRefusal? TryCreation<T>(T value) where T : HiveObject
    {
        string json = ObjectText.Write(value);
        return RefusalOf(new Question.TrialCreation(KindOf<T>.Definition, value.Namespace, json));
    }

    public FolderFacts Describe(string folder, string node) => Answer<FolderFacts>(new Question.OneFolder(folder, node));

    public NodeReplica AskForReplica(string folder, string node) => Answer<NodeReplica>(new Question.Replica(folder, node));

    /// <summary>Returns null if the question was answered.</summary>
    public OperationRefusal? RefusalOf(Question question) => Lookup(question) as OperationRefusal;

    private T Answer<T>(Question question)
    {
        object answer = Lookup(question);
        return answer is OperationRefusal refusal ? throw refusal : (T)answer;
    }

    private object Lookup(Question question) => _answers.GetValueOrDefault(question) ?? throw new OpenQuestionException(question);
}
