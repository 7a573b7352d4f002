using System.Text.Json;

namespace Hive.Objects;

/// <summary>A list. In protobuf the field occurs once for each element.</summary>
internal class ListCodec<T>(ValueCodec<T> element) : ValueCodec<IReadOnlyList<T>>
{
    private protected readonly ValueCodec<T> Element = element;
    private ValueShape? _shape;

    internal sealed override ValueShape Shape => _shape ??= new ValueShape(ShapeKind.List, Element.Shape);

    internal sealed override IReadOnlyList<T> Empty => [];

    internal sealed override bool IsEmpty(IReadOnlyList<T> value) => CountOf(value) == 0;

    internal sealed override void WriteJson(Utf8JsonWriter writer, IReadOnlyList<T> value)
    {
        writer.WriteStartArray();
        for (var i = 0; i < CountOf(value); i++) Element.WriteJson(writer, At(value, i));
        writer.WriteEndArray();
    }

    internal sealed override IReadOnlyList<T> ReadJson(ref Utf8JsonReader reader, DecodeContext context)
    {
        if (reader.TokenType != JsonTokenType.StartArray) throw context.WrongType(reader.TokenType, Shape.TypeName);
        var list = new List<T>();
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            if (reader.TokenType == JsonTokenType.Null)
            {
                list.Add(Element.Empty);
                continue;
            }
            context.Enter(list.Count);
            list.Add(Element.ReadJson(ref reader, context));
            context.Leave();
        }
        return list.Count == 0 ? [] : list.ToArray();
    }

    internal override void WriteProto(ReverseProtoWriter writer, int number, IReadOnlyList<T> value)
    {
        for (var i = CountOf(value) - 1; i >= 0; i--) Element.WriteProto(writer, number, At(value, i));
    }

    internal override IReadOnlyList<T> ReadProto(ref ProtoReader reader, IReadOnlyList<T> current, ref object? pending)
    {
        pending ??= new List<T>();
        object? below = null;
        ((List<T>)pending).Add(Element.ReadProto(ref reader, Element.Empty, ref below));
        return current;
    }

    internal sealed override IReadOnlyList<T> Finish(IReadOnlyList<T> current, object pending) => ((List<T>)pending).ToArray();

    internal sealed override bool Same(IReadOnlyList<T> left, IReadOnlyList<T> right)
    {
        if (ReferenceEquals(left, right)) return true;
        if (CountOf(left) != CountOf(right)) return false;
        for (var i = 0; i < CountOf(left); i++)
        {
            if (!Element.Same(At(left, i), At(right, i))) return false;
        }
        return true;
    }

    internal sealed override IReadOnlyList<T> ChangeObjects(IReadOnlyList<T> value, Func<TypeSchema, object, object> change)
    {
        var changed = new T[CountOf(value)];
        for (var i = 0; i < changed.Length; i++) changed[i] = Element.ChangeObjects(At(value, i), change);
        return changed;
    }

    internal sealed override IReadOnlyList<T> WithDefaults(IReadOnlyList<T> value)
    {
        T[]? changed = null;
        for (var i = 0; i < CountOf(value); i++)
        {
            var defaulted = Element.WithDefaults(At(value, i));
            if (typeof(T).IsValueType || ReferenceEquals(defaulted, At(value, i))) continue;
            changed ??= [.. value];
            changed[i] = defaulted;
        }
        return changed ?? value;
    }

    // In a native binary, lists of all record types share this code, so an interface call searches a long cache of types.
    // Empty and decoded lists are arrays, which need no such call.
    private static int CountOf(IReadOnlyList<T> list) => list is Array array ? array.Length : list.Count;

    private static T At(IReadOnlyList<T> list, int index) => list is T[] array ? array[index] : list[index];
}

/// <summary>A list of strings that is inside a separate message in protobuf.</summary>
internal sealed class WrappedListCodec<T>(ValueCodec<T> element) : ListCodec<T>(element)
{
    internal override ValueCodec MapOf() => new MapCodec<IReadOnlyList<T>>(this);

    internal override void WriteProto(ReverseProtoWriter writer, int number, IReadOnlyList<T> value)
    {
        var mark = writer.Position;
        base.WriteProto(writer, 1, value);
        writer.CloseMessage(number, mark);
    }

    internal override IReadOnlyList<T> ReadProto(ref ProtoReader reader, IReadOnlyList<T> current, ref object? pending)
    {
        var message = reader.ReadMessage();
        pending ??= new List<T>();
        while (message.TryReadTag(out var number))
        {
            if (number == 1) base.ReadProto(ref message, current, ref pending!);
            else message.Skip();
        }
        // If the list is a value in a map, Finish is not called later. If it is a field, Finish sets the same list again.
        return Finish(current, pending!);
    }
}
