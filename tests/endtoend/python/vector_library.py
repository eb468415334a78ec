"""RedisVL, and the redis-py that it brings. Argument: the address of a node."""

import sys

import numpy
import redis
from redis.commands.search.aggregation import AggregateRequest
from redis.commands.search.query import Query
from redis.commands.search.reducers import count
from redisvl.extensions.cache.llm import SemanticCache
from redisvl.extensions.message_history import SemanticMessageHistory
from redisvl.extensions.router import Route, SemanticRouter
from redisvl.index import SearchIndex
from redisvl.query import AggregateHybridQuery, CountQuery, FilterQuery, HybridQuery, TextQuery, VectorQuery, VectorRangeQuery
from redisvl.query.filter import Geo, GeoRadius, Num, Tag, Text
from redisvl.utils.vectorize import CustomVectorizer

URL = f"redis://{sys.argv[1]}"
PETS = [
    {"name": "tom", "story": "the cat sleeps", "home": "old-town", "age": 3, "place": "18.07,59.33"},
    {"name": "rex", "story": "the dog sleeps", "home": "farm", "age": 9, "place": "11.97,57.71"},
    {"name": "fido", "story": "the dog barks", "home": "old-town", "age": 5, "place": "18.06,59.32"},
    {"name": "wanda", "story": "the fish swims", "age": 1, "place": "13.0,55.6"},
]


def embed(text, **_):
    """Counts the words of a small vocabulary, so texts that share words are close."""
    return [0.01] + [float(text.split().count(word)) for word in ("cat", "dog", "fish", "sleeps", "barks", "swims")]


def expect(expected, actual):
    assert expected == actual, f"expected {expected}, got {actual}"


def use_index(storage, algorithm, datatype):
    index = SearchIndex.from_dict({
        "index": {"name": f"pets-{storage}", "prefix": f"pet-{storage}", "storage_type": storage},
        "fields": [
            {"name": "name", "type": "tag"},
            {"name": "story", "type": "text"},
            {"name": "home", "type": "tag", "attrs": {"index_missing": True}},
            {"name": "age", "type": "numeric", "attrs": {"sortable": True}},
            {"name": "place", "type": "geo"},
            {"name": "meaning", "type": "vector", "attrs": {"dims": 7, "algorithm": algorithm, "datatype": datatype, "distance_metric": "cosine"}},
        ],
    }, redis_url=URL)
    index.create(overwrite=True)
    encode = (lambda vector: numpy.array(vector, dtype=datatype).tobytes()) if storage == "hash" else list
    index.load([{**pet, "meaning": encode(embed(pet["story"]))} for pet in PETS], id_field="name")
    expect(4, int(index.info()["num_docs"]))
    expect(index.schema.to_dict(), SearchIndex.from_existing(index.name, redis_url=URL).schema.to_dict())

    def names(query):
        return [pet["name"] for pet in index.query(query)]

    def matching(condition):
        return names(FilterQuery(condition, ["name"], sort_by="age"))

    expect(["tom", "fido"], matching(Tag("home") == "old-town"))
    expect(["wanda"], matching(Tag("home").is_missing()))
    expect(["wanda", "rex"], matching((Num("age") > 5) | (Text("story") % "swim*")))
    expect(["rex"], matching((Text("story") == "dog sleeps") & (Geo("place") == GeoRadius(12, 57.7, 10, "km"))))
    expect(3, index.query(CountQuery(Num("age") != 9)))
    expect([3, 1], [len(page) for page in index.paginate(FilterQuery("*", ["name"], sort_by="age"), page_size=3)])

    near = {"vector": embed("dog dog sleeps"), "vector_field_name": "meaning", "return_fields": ["name"], "dtype": datatype}
    expect(["rex", "fido"], names(VectorQuery(**near, num_results=2)))
    expect(["fido", "tom"], names(VectorQuery(**near, filter_expression=Tag("home") == "old-town", hybrid_policy="BATCHES", batch_size=2)))
    expect(["rex", "fido"], names(VectorRangeQuery(**near, distance_threshold=0.5)))
    expect(0.05, round(float(index.query(VectorQuery(**near))[0]["vector_distance"]), 2))
    expect(["fido", "wanda"], sorted(names(TextQuery("barking fish", "story", return_fields=["name"], stopwords=None))))
    both = {**near, "text": "barks", "text_field_name": "story", "stopwords": None}
    expect(["fido", "rex"], names(AggregateHybridQuery(**both, alpha=0.5))[:2])
    expect(["fido", "rex"], names(HybridQuery(**both, combination_method="RRF"))[:2])
    expect(["fido", "rex"], names(HybridQuery(**both, combination_method="LINEAR", linear_alpha=0.5, yield_combined_score_as="score"))[:2])

    resp3 = redis.Redis.from_url(URL, protocol=3, decode_responses=True).ft(index.name)
    found = resp3.search(Query("cat").return_field("name").with_scores())
    expect((1, index.key("tom"), {"name": "tom"}), (found["total_results"], found["results"][0]["id"], found["results"][0]["extra_attributes"]))
    groups = resp3.aggregate(AggregateRequest("@age:[3 5]").group_by("@home", count().alias("pets")))
    expect([{"home": "old-town", "pets": "2"}], [row["extra_attributes"] for row in groups["results"]])
    expect(storage.upper(), resp3.info()["index_definition"]["key_type"])

    index.delete(drop=True)
    expect((False, 0), (index.exists(), index.client.exists(index.key("tom"))))


def use_extensions():
    shared = {"vectorizer": CustomVectorizer(embed), "redis_url": URL}
    cache = SemanticCache("answers", distance_threshold=0.1, ttl=3600, **shared)
    cache.store("why the dog barks", "a visitor")
    expect(["a visitor"], [hit["response"] for hit in cache.check("a dog barks at night")])
    expect([], cache.check("the fish swims"))
    cache.delete()

    history = SemanticMessageHistory("chat", session_tag="one", **shared)
    for pet in PETS:
        history.add_message({"role": "user", "content": pet["story"]})
    expect(["the dog barks", "the fish swims"], history.get_recent(top_k=2, as_text=True))
    expect(["the cat sleeps"], history.get_relevant("cat sleeps", as_text=True))
    history.delete()

    routes = [Route(name="land", references=["cat sleeps", "dog barks"]), Route(name="water", references=["fish swims"])]
    router = SemanticRouter("topics", routes, **shared)
    expect("water", router("a fish").name)
    router.delete()


use_index("hash", "hnsw", "float32")
use_index("json", "flat", "float64")
use_extensions()
